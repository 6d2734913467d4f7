using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Functions;

/// <summary>A part of a JSONata expression: an operator, a function or a kind of leaf, with its operands.</summary>
internal sealed record JsonStep(string Kind, JsonStep[] Parts, object? Value = null)
{
    public int Depth { get; } = 1 + (Parts.Length == 0 ? 0 : Parts.Max(part => part.Depth));
}

/// <summary>Parses the part of JSONata that selects and reshapes values. Variables, lambdas, sorting and grouping are refused.</summary>
internal sealed partial class JsonSearchParser(string text)
{
    private const int MaxDepth = 50;

    /// <summary>The operators, the loosest first.</summary>
    private static readonly string[][] Levels = [["?"], ["or"], ["and"], ["=", "!=", "<", "<=", ">", ">=", "in"], ["+", "-", "&"], ["*", "/", "%"], ["."], ["["]];

    private Match _token = Tokens().Match(text);
    private int _depth;

    public JsonStep Parse() => Expression() is var whole && _token.Success ? throw Unexpected() : whole;

    private static int LevelOf(string sign) => Array.FindIndex(Levels, level => Array.IndexOf(level, sign) >= 0);

    private JsonStep Expression(int least = 0)
    {
        var left = ++_depth > MaxDepth ? throw TooDeep() : Operand();
        while (LevelOf(_token.Value) is var level && level >= least)
        {
            left = Take() switch
            {
                "[" => new JsonStep("filter", [left, Before("]")]),
                "?" => new JsonStep("?", [left, Before(":"), Expression()]),
                var sign => new JsonStep(sign, [left, Expression(level + 1)]),
            };
            if (left.Depth > MaxDepth) throw TooDeep();
        }
        _depth--;
        return left;
    }

    private JsonStep Operand()
    {
        var first = _token;
        var token = Take();
        switch (token)
        {
            case "$" or "$$" or "**": return new JsonStep(token, []);
            case "*": return new JsonStep("members", []);
            case "(": return new JsonStep("()", [Before(")")]);
            case "[": return new JsonStep("list", Items("]", () => [Expression()]));
            case "{": return new JsonStep("object", Items("}", () => [Before(":"), Expression()]));
            case "-": return new JsonStep("-", [new JsonStep("value", [], 0d), Expression(LevelOf("."))]);
            case "true" or "false" or "null" or ['"', .., '"'] or [>= '0' and <= '9', ..]: return new JsonStep("value", [], SqlCodec.Parsed(token));
            case ['\'', .. var quoted, '\'']: return new JsonStep("value", [], quoted);
            case ['`', .. var name, '`']: return new JsonStep("name", [], name);
            case ['$', .. var function] when Take("("): return new JsonStep("call", Items(")", () => [Expression()]), function);
            case [var letter, ..] when char.IsLetter(letter) || letter == '_': return new JsonStep("name", [], token);
            default:
                _token = first;
                throw Unexpected();
        }
    }

    private JsonStep[] Items(string end, Func<JsonStep[]> item)
    {
        List<JsonStep> items = [];
        while (!Take(end)) items.AddRange(items.Count == 0 || Take(",") ? item() : throw Unexpected());
        return [.. items];
    }

    private JsonStep Before(string end) => Expression() is var inner && Take(end) ? inner : throw Unexpected();

    private bool Take(string token) => _token.Value == token && Take() == token;

    private string Take()
    {
        var taken = _token.Value;
        _token = _token.NextMatch();
        return taken;
    }

    private static FormatException TooDeep() => new($"the expression may be nested at most {MaxDepth} deep");

    private FormatException Unexpected() => new(_token.Success
        ? $"'{_token.Value}' at character {_token.Index + 1} of the expression is wrong, or a part of JSONata that is not supported" : "the expression ends too early");

    [GeneratedRegex("""
        "(?:[^"\\]|\\.)*"|'[^']*'|`[^`]*`|[0-9]+(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?|\$\$|\$?\w+|\*\*|[!<>]=|\S
        """)]
    private static partial Regex Tokens();
}
