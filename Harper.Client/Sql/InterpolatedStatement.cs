using System.Collections;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Harper.Client;

/// <summary>A program's statement, whose holes become parameters or the names of tables.</summary>
internal sealed partial class InterpolatedStatement
{
    public InterpolatedStatement(FormattableString statement, JsonSerializerOptions json)
    {
        var format = statement.Format;
        if (Hidden().Matches(format).Any(hidden => hidden.Value[0] is '\'' or '"' or '`' && Hole().Matches(hidden.Value).Any(hole => hole.Length > 2)))
            throw new ArgumentException("A value stands within quotes, where it would not be filled in: write name = {name}, without quotes",
                nameof(statement));
        var bare = Hidden().Replace(format, " ");
        if (OwnParameter().IsMatch(bare)) throw new ArgumentException("Values stand in braces here: write {name} in place of ? or $1", nameof(statement));
        IsWrite = Writing().IsMatch(bare);
        Text = SqlText.Join("", Hole().Split(format).Select((piece, place) => place % 2 == 0 ? SqlText.Words(piece)
            : piece is "{{" or "}}" ? SqlText.Words(piece[..1])
            : int.TryParse(piece.AsSpan(1, piece.Length - 2), CultureInfo.InvariantCulture, out var index) ? Filled(statement.GetArgument(index), json)
            : throw new ArgumentException($"A value is sent as it is, so {piece} can have no format", nameof(statement))));
    }

    public SqlText Text { get; }

    public bool IsWrite { get; }

    private static SqlText Filled(object? value, JsonSerializerOptions json)
    {
        if (value is IPlanned { Plan: var plan })
            return plan is { IsWholeTable: true } ? SqlText.Table(plan.Table.Database, plan.Table.Name)
                : throw new ArgumentException("A statement takes tables, not queries");
        // A list is written item by item, because a generated context knows few types of lists.
        var parameter = value is IEnumerable list and not (string or byte[] or IDictionary or JsonNode)
            ? RecordJson.ListOf(list.Cast<object?>().Select(json.ToJson)) : json.ToJson(value);
        return $" {parameter} ";
    }

    /// <summary>Texts, quoted names and comments. A backslash escapes a quote only if the text has an end then.</summary>
    [GeneratedRegex("""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|'[^']*'|`[^`]*`|--[^\r\n]*|/\*.*?\*/""", RegexOptions.Singleline)]
    private static partial Regex Hidden();

    [GeneratedRegex(@"(\{\{|\}\}|\{[0-9][^}]*\})")]
    private static partial Regex Hole();

    [GeneratedRegex(@"\?|(?<![\w$])\$[0-9]")]
    private static partial Regex OwnParameter();

    [GeneratedRegex(@"\A\s*(WITH\b.*\)\s*)?(INSERT|UPDATE|DELETE)\b", RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex Writing();
}
