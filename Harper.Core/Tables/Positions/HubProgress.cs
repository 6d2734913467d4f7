namespace Harper.Core.Positions;

/// <summary>How far a node has followed the log of one hub (rules 49, 51).</summary>
/// <param name="Position">On an edge, the position up to which it has applied that log; 0: none is known.</param>
/// <param name="NeedsCopy">Because clocks differ, the node has skipped or reordered changes of that log, so it copies the filtered tables.</param>
internal readonly record struct HubProgress(double Position, bool NeedsCopy)
{
    /// <summary>On an edge, the hub's loss of rows against which a copy has checked all rows. A row that the hub lacks later was not lost then.</summary>
    public double CheckedLossUpTo { get; init; }

    /// <summary>
    /// Whether an applied position replaces the stored one. A hub that is rolled back can lose positions from a time when its clock was ahead. The edge
    /// would then claim them for entries that it has not applied, so it also takes a clearly lower position while its own is in the future.
    /// </summary>
    public bool IsReplacedBy(double applied, double now) => applied > Position || (Position > now + 1000 && applied > 0 && applied < Position - 1);
}
