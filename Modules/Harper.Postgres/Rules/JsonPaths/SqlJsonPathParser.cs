using System.Text.RegularExpressions;
using Harper.Core.Operations;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the SQL/JSON path language.</summary>
internal sealed partial class SqlJsonPathParser
{
    private const int MaxTokens = 1000, MaxPatternChars = 16_384;

    /// <summary>The binary operators, from the lowest precedence to the highest.</summary>
    private static readonly string[][] Levels =
        [["||"], ["&&"], ["==", "!=", "<>", "<", "<=", ">", ">=", "starts", "like_regex"], ["+", "-"], ["*", "/", "%"]];

    private readonly Queue<string> _tokens;
    private int _openFilters, _openSubscripts, _patternChars;

    private SqlJsonPathParser(string text) => _tokens = new(Token().Matches(text).Select(match => match.Value).Take(MaxTokens + 1));

    private string Next => _tokens.TryPeek(out var token) ? token : "";

    public static SqlJsonPath Parse(string text)
    {
        var parser = new SqlJsonPathParser(text);
        if (parser._tokens.Count == 0) throw PgError.BadText(PgType.JsonPath, text);
        if (parser._tokens.Count > MaxTokens) throw PgError.TooComplex($"a JSON path has at most {MaxTokens} tokens");
        var isLax = parser.Take("lax") || !parser.Take("strict");
        var root = parser.Binary();
        return parser._tokens.Count == 0 ? new SqlJsonPath(root, isLax) : throw parser.Unexpected();
    }

    private static bool IsWord(string token) => token is [var first, ..] && (char.IsAsciiLetter(first) || first is '_' or > '\x7F');

    private static PathNode.Constant Constant(string json) => new(PgJson.Parse(json));

    private static string Unquoted(string token) => token[0] != '"' ? token : Escape().Replace(token[1..^1], match => match.Value switch
    {
        [_, 'u' or 'x'] => throw PgError.NotServed("this escape in a JSON path", "use \\u with four hexadecimal digits"),
        [_, 'u', ..] => PgJson.TextOf(PgJson.Parse($"\"{match.Value}\""))!,
        [_, var letter] when "bfnrtv".IndexOf(letter) is >= 0 and var index => "\b\f\n\r\t\v".Substring(index, 1),
        var other => other[1..],
    });

    [GeneratedRegex(
        """\$?"(?>[^"\\]|\\.)*"|((0|[1-9][0-9]*)(\.[0-9]*)?|\.[0-9]+)([eE][-+]?[0-9]+)?|\$?[\w\u0080-\uFFFF]+|\*\*|&&|\|\||[=!<>]=|<>|".*|\S""",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Token();

    [GeneratedRegex(@"(\\u[0-9a-fA-F]{4})+|\\.", RegexOptions.Singleline)]
    private static partial Regex Escape();

    private PathNode Binary(int level = 0)
    {
        if (level == Levels.Length) return Unary();
        var left = Binary(level + 1);
        while (Array.Find(Levels[level], Take) is { } sign)
        {
            if (sign == "starts") Expect("with");
            left = sign switch
            {
                "||" or "&&" => new PathNode.Predicate(sign, AsPredicate(left), AsPredicate(Binary(level + 1))),
                "like_regex" => new PathNode.Predicate(sign, AsValue(left), Pattern: Pattern()),
                "+" or "-" or "*" or "/" or "%" => new PathNode.Arithmetic(sign, AsValue(left), AsValue(Binary(level + 1))),
                _ => new PathNode.Predicate(sign == "<>" ? "!=" : sign, AsValue(left), AsValue(Binary(level + 1))),
            };
        }

        return left;
    }

    private PathNode Unary()
    {
        StatementState.CheckStack();
        if (Next is "+" or "-") return new PathNode.Arithmetic(_tokens.Dequeue(), null, AsValue(Unary()));
        if (Take("!")) return new PathNode.Predicate("!", AsPredicate(Unary()));
        if (Take("exists")) return new PathNode.Predicate("exists", AsValue(Parenthesized()));
        var node = Primary();
        while (Next is "." or "[" or "?") node = _tokens.Dequeue() switch { "." => Member(node), "[" => Elements(node), _ => Filter(node) };
        if (!Take("is")) return node;
        Expect("unknown");
        return new PathNode.Predicate("unknown", AsPredicate(node));
    }

    private PathNode Primary() => Next switch
    {
        "(" => Parenthesized(),
        "@" when _openFilters == 0 => throw PgError.Syntax("@ is not allowed in root expressions"),
        "$" or "@" => new PathNode.Context(_tokens.Dequeue()),
        "true" or "false" or "null" => Constant(_tokens.Dequeue()),
        ['$', ..] => new PathNode.Variable(Unquoted(_tokens.Dequeue()[1..])),
        [>= '0' and <= '9', ..] or ['.', _, ..] => Constant(PgNumeric.Parse(_tokens.Dequeue()).ToString()),
        _ when _openSubscripts > 0 && Take("last") => new PathNode.Context("last"),
        _ => Constant(PgJson.Quoted(Text())),
    };

    private PathNode Parenthesized()
    {
        Expect("(");
        var inner = Binary();
        Expect(")");
        return inner;
    }

    private PathNode Member(PathNode source)
    {
        if (Take("*")) return new PathNode.Member(source, null);
        if (Take("**")) return Descendants(source);
        if (!IsWord(Next)) return new PathNode.Member(source, Text());
        var name = _tokens.Dequeue();
        if (!Take("(")) return new PathNode.Member(source, name);
        name = name.ToLowerInvariant();
        if (name == "datetime") throw PgError.NotServed("datetime() in a JSON path", "extract the value and cast it");
        if (name is not ("type" or "size" or "double" or "abs" or "floor" or "ceiling" or "keyvalue")) throw Unexpected();
        Expect(")");
        return new PathNode.Method(source, name);
    }

    private PathNode.Descendants Descendants(PathNode source)
    {
        if (!Take("{")) return new(source, 0, int.MaxValue);
        var first = Level();
        var last = Take("to") ? Level() : first;
        Expect("}");
        return new(source, first, last);

        int Level() => Take("last") ? int.MaxValue : int.TryParse(Next, out var level) && Take(Next) ? level : throw Unexpected();
    }

    private PathNode.Elements Elements(PathNode source)
    {
        List<(PathNode, PathNode?)>? ranges = Take("*") ? null : [];
        _openSubscripts++;
        while (ranges is not null && (ranges.Count == 0 || Take(","))) ranges.Add((AsValue(Binary()), Take("to") ? AsValue(Binary()) : null));
        _openSubscripts--;
        Expect("]");
        return new(source, ranges);
    }

    private PathNode.Filter Filter(PathNode source)
    {
        _openFilters++;
        var condition = AsPredicate(Parenthesized());
        _openFilters--;
        return new(source, condition);
    }

    /// <summary>The flags are those of XQuery, in which a dot stops at a newline by default.</summary>
    private PgRegex Pattern()
    {
        var pattern = Text();
        if ((_patternChars += pattern.Length) > MaxPatternChars)
            throw RegexReader.Invalid($"the patterns of a JSON path have at most {MaxPatternChars} characters");
        var flags = Take("flag") ? Text() : "";
        if (flags.Any(flag => !"ismxq".Contains(flag))) throw PgError.Syntax("unrecognized flag character in a like_regex predicate");
        if (flags.Contains('x') && !flags.Contains('q')) throw PgError.NotServed("the flag x of like_regex");
        var newlines = (flags.Contains('s'), flags.Contains('m')) switch { (true, true) => "w", (true, _) => "s", (_, true) => "n", _ => "p" };
        return new PgRegex(pattern, (flags.Contains('q') ? "q" : newlines) + (flags.Contains('i') ? "i" : ""), isAscii: false);
    }

    private PathNode.Predicate AsPredicate(PathNode node) => node as PathNode.Predicate ?? throw Unexpected();

    private PathNode AsValue(PathNode node) => node is PathNode.Predicate ? throw Unexpected() : node;

    private string Text() => Next is ['"', .., '"'] ? Unquoted(_tokens.Dequeue()) : throw Unexpected();

    private bool Take(string token) => Next.Equals(token, StringComparison.OrdinalIgnoreCase) && _tokens.TryDequeue(out _);

    private void Expect(string token)
    {
        if (!Take(token)) throw Unexpected();
    }

    private OperationError Unexpected() =>
        PgError.Syntax($"syntax error at {(_tokens.Count == 0 ? "end" : $"or near \"{SqlText.Short(Next)}\"")} of jsonpath input");
}
