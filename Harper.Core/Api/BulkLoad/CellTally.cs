using System.Globalization;

namespace Harper.Core.BulkLoad;

/// <summary>How many cells of some kind a column has, and the first of them, for messages.</summary>
internal record struct CellTally(long Count, int Line, string Cell)
{
    private const int MaxShown = 60;

    public readonly string First => string.Create(CultureInfo.InvariantCulture, $"the first in line {Line}: '{Cell}'");

    public void Add(string cell, in CsvRow row)
    {
        if (Count++ == 0) (Line, Cell) = (row.Line, cell.Length > MaxShown ? cell[..MaxShown] + "..." : cell);
    }

    public static CellTally Sum(params IEnumerable<CellTally> tallies)
    {
        var seen = tallies.Where(tally => tally.Count > 0).ToList();
        return seen.Count == 0 ? default : seen.MinBy(tally => tally.Line) with { Count = seen.Sum(tally => tally.Count) };
    }

    public readonly string Counted(string what) => string.Create(CultureInfo.InvariantCulture, $"{Count} {what}{(Count == 1 ? "" : "s")}");
}
