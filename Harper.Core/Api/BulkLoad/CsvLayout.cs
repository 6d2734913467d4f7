namespace Harper.Core.BulkLoad;

/// <summary>How a CSV text is laid out.</summary>
public sealed record CsvLayout
{
    public char Separator { get; init; } = ',';

    /// <summary>The quotation mark around values that contain a separator.</summary>
    public char Quote { get; init; } = '"';

    /// <summary>Spaces next to a separator are not part of the values.</summary>
    public bool IsPadded { get; init; }

    /// <summary>Rows above the header: titles, and the line that tells Excel the separator. Blank rows do not count.</summary>
    public int RowsAbove { get; init; }

    /// <summary>Whether the reader reports which cells were in quotes.</summary>
    public bool WithQuotes { get; init; }

    /// <inheritdoc cref="CellRules.IsGuarded"/>
    internal bool IsGuarded { get; init; }
}
