using Harper.Core.Operations;

namespace Harper.Core.Sql.Syntax;

/// <summary>The text of a statement. It turns an offset into the line and column of an error.</summary>
internal sealed record SqlText(string Value)
{
    /// <inheritdoc cref="Kinds.RoundedNumbers.In"/>
    public HashSet<double>? RoundedParameters { get; init; }

    public OperationError Invalid(int at, string reason)
    {
        var (line, column) = PlaceOf(at);
        return Error(at, $"Invalid SQL at line {line}, column {column}: {reason}");
    }

    /// <summary>For messages in the original's words: the place stands only beside them.</summary>
    public OperationError Error(int at, string message)
    {
        var (line, column) = PlaceOf(at);
        return new OperationError(400, message)
        {
            Details = json =>
            {
                json.WriteNumber("line", line);
                json.WriteNumber("column", column);
            },
        };
    }

    /// <summary>The beginning of a text, to quote it in a message.</summary>
    public static string Short(string text) => text.Length <= 60 ? text : text[..(char.IsLowSurrogate(text[57]) ? 56 : 57)] + "...";

    private (int Line, int Column) PlaceOf(int at)
    {
        var before = Value.AsSpan(0, at);
        return (before.Count('\n') + 1, at - before.LastIndexOf('\n'));
    }
}
