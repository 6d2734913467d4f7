namespace Harper.Core.TextSearch;

/// <summary>Builds queries from text, with the lexemes that a configuration gives to its words.</summary>
internal sealed class QueryBuilder(SearchConfiguration configuration, Action checkDeadline)
{
    public TsQuery WithOperators(string text) =>
        WithoutStopWords(new TsQueryParser(text, term => Joined(term, QueryOperator.Phrase)).Parse()).Query;

    public TsQuery Plain(string text) => Joined(new TsQuery.Term(text), QueryOperator.And);

    public TsQuery Phrase(string text) => Joined(new TsQuery.Term(text), QueryOperator.Phrase);

    /// <summary>The syntax of a search box: "phrases", or, and -excluded. No text is a syntax error.</summary>
    public TsQuery WebSearch(string text)
    {
        var (choices, required, negations, expectsOperand) = (TsQuery.Empty, TsQuery.Empty, 0, true);
        var reader = new LexemeReader(text, isQuery: true);
        while (!reader.SkipSpace().IsAtEnd)
        {
            if (LexemeReader.IsOperator(reader.Current))
            {
                reader.At++;
            }
            else if (!expectsOperand && IsOr(text.AsSpan(reader.At)))
            {
                (choices, required, expectsOperand) = (TsQuery.Join(choices, QueryOperator.Or, required), TsQuery.Empty, true);
                reader.At += 2;
            }
            else if (reader.Take('-'))
            {
                (negations, expectsOperand) = (negations + 1, true);
            }
            else
            {
                checkDeadline();
                var operand = Phrase(text[WebOperand(reader)]);
                for (; negations > 0 && operand != TsQuery.Empty; negations--) operand = new TsQuery.Not(operand);
                (required, negations, expectsOperand) = (TsQuery.Join(required, QueryOperator.And, operand), 0, false);
            }
        }

        return TsQuery.Join(choices, QueryOperator.Or, required);
    }

    private static bool IsOr(ReadOnlySpan<char> rest) =>
        rest is ['o' or 'O', 'r' or 'R', not ('-' or '_') and var next, .. var after] && !char.IsLetterOrDigit(next) && !after.IsWhiteSpace();

    private static Range WebOperand(LexemeReader reader)
    {
        var isQuoted = reader.Take('"');
        var start = isQuoted ? reader.At : reader.At++;
        while (!reader.IsAtEnd && reader.Current != '"' && (isQuoted || !EndsWord(reader.Current))) reader.At++;
        return start..(isQuoted && reader.Take('"') ? reader.At - 1 : reader.At);

        static bool EndsWord(char letter) => letter == ':' || LexemeReader.IsSpace(letter) || LexemeReader.IsOperator(letter);
    }

    /// <summary>Also gives the positions that removed words took at each end, by which an enclosing phrase must grow.</summary>
    private static (TsQuery Query, int Before, int After) WithoutStopWords(TsQuery query)
    {
        TsQuery.CheckStack();
        if (query is TsQuery.Not not)
        {
            var inner = WithoutStopWords(not.Operand);
            return inner.Query == TsQuery.Empty ? inner : inner with { Query = new TsQuery.Not(inner.Query) };
        }

        if (query is not TsQuery.Binary binary) return (query, 0, 0);
        var (left, right) = (WithoutStopWords(binary.Left), WithoutStopWords(binary.Right));
        var gap = left.After + binary.Distance + right.Before;
        return (binary.Operator, left.Query == TsQuery.Empty, right.Query == TsQuery.Empty) switch
        {
            (QueryOperator.Phrase, true, true) => (TsQuery.Empty, gap, gap),
            (QueryOperator.Phrase, true, false) => right with { Before = gap },
            (QueryOperator.Phrase, false, true) => left with { After = gap },
            (QueryOperator.Phrase, _, _) => (new TsQuery.Binary(left.Query, binary.Operator, right.Query, gap), left.Before, right.After),
            (_, true, true) => left.Before > right.Before ? left : right,
            (_, true, false) => right,
            (_, false, true) => left,
            _ => (new TsQuery.Binary(left.Query, binary.Operator, right.Query), 0, 0),
        };
    }

    private TsQuery Joined(TsQuery.Term written, QueryOperator operation)
    {
        var (query, distance) = (TsQuery.Empty, 0);
        foreach (var lexeme in configuration.Lexemes(written.Text, checkDeadline))
        {
            if (operation == QueryOperator.Phrase) distance++;
            if (lexeme is null) continue;
            query = TsQuery.Join(query, operation, new TsQuery.Term(lexeme, written.Weights, written.IsPrefix), distance);
            distance = 0;
        }

        return query;
    }
}
