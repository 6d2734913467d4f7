using System.Runtime.CompilerServices;
using System.Text;

namespace Harper.Core.TextSearch;

/// <summary>From the loosest binding to the tightest.</summary>
internal enum QueryOperator : byte { Or, And, Phrase }

/// <summary>A query of PostgreSQL's full-text search, or a part of one (ADR 58).</summary>
internal abstract class TsQuery
{
    public const int MaxDistance = 16384, MaxNodes = 32768;

    /// <summary>It matches nothing. Within a query that is being built, it stands for a stop word.</summary>
    public static readonly TsQuery Empty = new Nothing();

    private TsQuery(int nodes) =>
        NodeCount = nodes <= MaxNodes ? nodes : throw LexemeReader.Error("54000", $"a tsquery has at most {MaxNodes} lexemes and operators");

    public int NodeCount { get; }

    /// <summary>In the order of the binary format: an operator, its right operand, and then its left one.</summary>
    public IEnumerable<TsQuery> Nodes
    {
        get
        {
            var waiting = new Stack<TsQuery>(this == Empty ? [] : [this]);
            while (waiting.TryPop(out var node))
            {
                yield return node;
                if (node is Not not) waiting.Push(not.Operand);
                if (node is not Binary binary) continue;
                waiting.Push(binary.Left);
                waiting.Push(binary.Right);
            }
        }
    }

    public Term[] Terms => field ??= [.. Nodes.OfType<Term>()];

    public static TsQuery Parse(string text) => new TsQueryParser(text, term => LexemeReader.IsTooLong(term.Text)
        ? throw LexemeReader.Error("54000", "word is too long in tsquery") : term).Parse();

    /// <summary>Leaves out an empty operand.</summary>
    public static TsQuery Join(TsQuery left, QueryOperator operation, TsQuery right, int distance = 0) =>
        left == Empty ? right : right == Empty ? left : new Binary(left, operation, right, distance);

    public static void CheckStack()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack()) throw LexemeReader.Error("54001", "the tsquery is nested too deeply");
    }

    public override string ToString() => Print(new StringBuilder(), QueryOperator.Or).ToString();

    /// <param name="loosest">An operator that binds less tightly needs parentheses. Null if every operator does.</param>
    private StringBuilder Print(StringBuilder to, QueryOperator? loosest)
    {
        CheckStack();
        switch (this)
        {
            case Term term:
                LexemeReader.Quote(term.Text, to).Append(term.IsPrefix ? ":*" : term.Weights != 0 ? ":" : "");
                for (var weight = 3; weight >= 0 && term.Weights != 0; weight--)
                    if (term.Accepts(weight)) to.Append(Occurrence.WeightLetters[weight]);
                return to;
            case Not not:
                return not.Operand.Print(to.Append('!'), null);
            case Binary binary when loosest is null || binary.Operator < loosest:
                return Print(to.Append("( "), QueryOperator.Or).Append(" )");
            case Binary { Operator: QueryOperator.Phrase } phrase:
                phrase.Left.Print(to, QueryOperator.Phrase).Append(" <");
                return phrase.Right.Print((phrase.Distance == 1 ? to.Append('-') : to.Append(phrase.Distance)).Append("> "), null);
            case Binary binary:
                binary.Left.Print(to, binary.Operator).Append(binary.Operator == QueryOperator.And ? " & " : " | ");
                return binary.Right.Print(to, binary.Operator);
            default:
                return to;
        }
    }

    /// <param name="weights">A bit for each weight that it accepts. Zero accepts all.</param>
    internal sealed class Term(string text, int weights = 0, bool isPrefix = false) : TsQuery(1)
    {
        public string Text => text;

        public int Weights => weights;

        public bool IsPrefix => isPrefix;

        public bool Names(string lexeme) => isPrefix ? lexeme.StartsWith(text, StringComparison.Ordinal) : lexeme == text;

        public bool Accepts(int weight) => weights == 0 || (weights & (1 << weight)) != 0;
    }

    internal sealed class Not(TsQuery operand) : TsQuery(operand.NodeCount + 1)
    {
        public TsQuery Operand { get; } = operand;
    }

    internal sealed class Binary(TsQuery left, QueryOperator operation, TsQuery right, int distance = 0)
        : TsQuery(left.NodeCount + right.NodeCount + 1)
    {
        public TsQuery Left { get; } = left;

        public QueryOperator Operator => operation;

        public TsQuery Right { get; } = right;

        public int Distance { get; } = distance is >= 0 and <= MaxDistance ? distance : throw LexemeReader.Error(
            "22023", $"distance in phrase operator must be an integer value between zero and {MaxDistance} inclusive");
    }

    private sealed class Nothing() : TsQuery(0);
}
