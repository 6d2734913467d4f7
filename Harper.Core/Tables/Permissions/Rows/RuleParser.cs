using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Core.Operations;

namespace Harper.Core.Permissions;

/// <summary>Reads the text of a rule by row (docs/guides/row-rules.md).</summary>
internal sealed partial class RuleParser
{
    /// <summary>With this depth a rule stays within what the replicas of a table test for a search.</summary>
    private const int MostDepth = 4;

    private const int MostLetters = 4000;

    private const string OwnAttribute = "store what it compares in an attribute of the record itself, or use a claim";

    private readonly Queue<string> _words;

    private RuleParser(string text) => _words = new(Word().Matches(text).Select(word => word.Value));

    private string Next => _words.TryPeek(out var word) ? word : "";

    /// <exception cref="OperationError">400: the text is no rule.</exception>
    public static RuleTerm Parse(string text)
    {
        if (text.Length > MostLetters) throw OperationError.Bad($"a rule has at most {MostLetters} characters");
        var parser = new RuleParser(text);
        try
        {
            var rule = parser.Choice(0);
            return parser.Next.Length == 0 ? rule : throw parser.Expected("AND, OR or the end");
        }
        catch (OperationError) when (SubSelect().IsMatch(text))
        {
            // SELECT is no keyword here, so that it can name an attribute.
            throw OperationError.Bad($"a rule cannot read another table: {OwnAttribute}");
        }
    }

    public static JsonElement JsonOf(string? text) => JsonElement.Parse(text is null ? "null" : $"\"{JsonEncodedText.Encode(text)}\"");

    private static string Unquoted(string word) => word[1..^1].Replace($"{word[0]}{word[0]}", $"{word[0]}", StringComparison.Ordinal);

    private static RuleTerm.Comparison Compare(RuleOperand left, RuleOperator how, RuleOperand right, RuleOperator turned) => (left, right) switch
    {
        (RuleOperand.Stored one, RuleOperand.Stored other) =>
            throw OperationError.Bad($"{one.Name} and {other.Name} are both attributes: compare one with $user, a claim, or a text in single quotes"),
        (_, RuleOperand.Stored) => new(right, turned, left),
        _ => new(left, how, right),
    };

    [GeneratedRegex("""'(?:[^']|'')*'|"(?:[^"]|"")+"|`(?:[^`]|``)+`|-?(?:0|[1-9][0-9]{0,30})(?:\.[0-9]+)?|\$?[\p{L}_]\w*|[<>!]=|<>|\S""")]
    private static partial Regex Word();

    [GeneratedRegex(@"\(\s*SELECT\s.*\sFROM\s", RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex SubSelect();

    private RuleTerm.Group Choice(int depth) =>
        new(NeedsAll: false, [.. List("OR", () => new RuleTerm.Group(NeedsAll: true, [.. List("AND", () => Term(depth))]))]);

    private List<RuleTerm> List(string separator, Func<RuleTerm> read)
    {
        List<RuleTerm> parts = [read()];
        while (Take(separator)) parts.Add(read());
        return parts;
    }

    private RuleTerm Term(int depth)
    {
        if (Take("(")) return depth < MostDepth ? Closed(Choice(depth + 1)) : throw OperationError.Bad($"a rule has brackets at most {MostDepth} deep");
        var left = Operand();
        if (Take("=")) return Compare(left, RuleOperator.Equal, Operand(), RuleOperator.Equal);
        if (Take("!=") || Take("<>")) return Compare(left, RuleOperator.NotEqual, Operand(), RuleOperator.NotEqual);
        if (Take("<")) return Compare(left, RuleOperator.Less, Operand(), RuleOperator.Greater);
        if (Take(">")) return Compare(left, RuleOperator.Greater, Operand(), RuleOperator.Less);
        if (Take("<=")) return Compare(left, RuleOperator.LessOrEqual, Operand(), RuleOperator.GreaterOrEqual);
        if (Take(">=")) return Compare(left, RuleOperator.GreaterOrEqual, Operand(), RuleOperator.LessOrEqual);
        if (Take("IN")) return Among(left);
        if (left is RuleOperand.Stored && Take("IS"))
        {
            var how = Take("NOT") ? RuleOperator.IsNotNull : RuleOperator.IsNull;
            return Take("NULL") ? new RuleTerm.Comparison(left, how, new RuleOperand.Literal(JsonOf(null))) : throw Expected("NULL");
        }
        return left switch
        {
            RuleOperand.Literal { Value.ValueKind: JsonValueKind.True } => RuleTerm.True,
            RuleOperand.Literal { Value.ValueKind: JsonValueKind.False } => RuleTerm.False,
            _ => throw Expected("=, !=, <, <=, >, >= or IN"),
        };
    }

    private RuleTerm Among(RuleOperand left) => Take("(")
        ? Closed(
            new RuleTerm.Group(NeedsAll: false, [.. List(",", () => Compare(left, RuleOperator.Equal, Operand(), RuleOperator.Equal) with { WithAny = true })]))
        : Compare(left, RuleOperator.Equal, Operand(), RuleOperator.Has) with { WithAny = true };

    private RuleOperand Operand()
    {
        if (Take("$user")) return new RuleOperand.User();
        if (Take("$role")) return new RuleOperand.Role();
        if (Take("$claims"))
        {
            List<string> path = [];
            while (Take(".")) path.Add(Name("the name of a claim"));
            return path.Count > 0 ? new RuleOperand.Claim([.. path]) : throw Expected("a dot and the name of a claim");
        }
        return Next.ToUpperInvariant() switch
        {
            "NOT" => throw OperationError.Bad("a rule has no NOT: use != or IS NOT NULL"),
            "NULL" => throw OperationError.Bad("nothing is compared with NULL: use IS NULL or IS NOT NULL"),
            "TRUE" or "FALSE" or ['-', _, ..] or [>= '0' and <= '9', ..] => new RuleOperand.Literal(JsonElement.Parse(_words.Dequeue().ToLowerInvariant())),
            "'$USER'" or "'$ROLE'" => throw QuotedVariable(),
            var word when word.StartsWith("'$CLAIMS.", StringComparison.Ordinal) => throw QuotedVariable(),
            ['\'', _, ..] => new RuleOperand.Literal(JsonOf(Unquoted(_words.Dequeue()))),
            _ => Attribute(),
        };
    }

    private RuleOperand.Stored Attribute()
    {
        var name = Name("an attribute, a value, $user, $role or $claims.NAME");
        if (Next is "." or "[") throw OperationError.Bad($"a rule cannot follow a relationship, or look into '{name}': {OwnAttribute}");
        if (Next == "(") throw OperationError.Bad($"a rule cannot call a function such as {name}: {OwnAttribute}");
        return new RuleOperand.Stored(name);
    }

    private string Name(string wanted) => Next switch
    {
        ['"' or '`', _, ..] => Unquoted(_words.Dequeue()),
        [var first, ..] when char.IsLetter(first) || first == '_' => _words.Dequeue(),
        _ => throw Expected(wanted),
    };

    private RuleTerm Closed(RuleTerm term) => Take(")") ? term : throw Expected("a closing bracket");

    private bool Take(string word) => Next.Equals(word, StringComparison.OrdinalIgnoreCase) && _words.TryDequeue(out _);

    private OperationError QuotedVariable() => OperationError.Bad($"{Next} is a plain text, the same for every caller: write {Unquoted(Next)} without quotes");

    private OperationError Expected(string wanted) => OperationError.Bad($"expected {wanted}, but found {(Next.Length == 0 ? "the end" : Next)}");
}
