namespace Harper.Core.BulkLoad;

/// <summary>One row of a CSV text.</summary>
/// <param name="LastLine">The line of the text on which the row ends, counted from 1; 0: not known.</param>
/// <param name="Quoted">Which cells were in quotes; null: the layout does not ask for it.</param>
public readonly record struct CsvRow(string[] Cells, int LastLine = 0, bool[]? Quoted = null)
{
    /// <summary>The line on which the row begins. A row can span several lines, since texts in quotes may contain line breaks.</summary>
    public int Line => LastLine - Cells.Sum(LineEnds);

    /// <summary>Whether the row has no values. Spreadsheets leave rows of separators below a table, and DOS programs write an end-of-file character.</summary>
    public bool IsBlank => Array.TrueForAll(Cells, cell => string.IsNullOrWhiteSpace(cell) || cell == "\u001A");

    /// <summary>Known only together with <see cref="Quoted"/>.</summary>
    internal RowEnding Ending { get; init; }

    private static int LineEnds(string cell)
    {
        var count = 0;
        for (var i = 0; i < cell.Length; i++)
            if (cell[i] == '\n' || (cell[i] == '\r' && (i + 1 == cell.Length || cell[i + 1] != '\n'))) count++;
        return count;
    }
}

internal enum RowEnding { EndOfFile, LineFeed, CarriageReturn }

/// <summary>A line that cannot be loaded, and why.</summary>
public readonly record struct RefusedLine(int Line, string Problem);
