namespace Harper.Core.Positions;

/// <summary>How far a node has followed the log of one hub (rules 49, 51).</summary>
/// <param name="Position">On an edge, the highest position that it has applied; 0: none is known.</param>
/// <param name="NeedsCopy">Because clocks differ, the node has skipped or reordered changes of that log, so it copies the filtered tables.</param>
internal readonly record struct HubProgress(double Position, bool NeedsCopy)
{
    /// <summary>On an edge, the hub's loss of rows against which a copy has checked all rows. A row that the hub lacks later was not lost then.</summary>
    public double CheckedLossUpTo { get; init; }
}
