using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Sessions;

namespace Harper.Core.Commit;

/// <summary>
/// Says how much of the log a copy from an original makes incomplete (rule 13). The copy moves the vector to the time of its start. If the floor rose as far, every other
/// node of ours that had copied from the same idle v5 a little earlier would need a whole copy from here.
/// </summary>
internal static class OriginalCopies
{
    public static bool Runs(ReplicationPositions positions) => positions.Copy?.SourceIncarnation == Incarnations.OfOriginal;

    /// <summary>Notes that the copy has changed rows up to this version.</summary>
    public static void Changed(CommitGroup group, NodeName source, double version)
    {
        // Whoever follows this log stands where this node stood, and needs the rows however old they are.
        var positions = group.Positions;
        var before = positions.CopiedUpTo > 0 ? positions.CopiedUpTo : Math.BitIncrement(PeerMarks.Of(positions, source) ?? 0);
        group.Positions = positions with { CopiedUpTo = Math.Max(before, version) };
    }

    /// <summary>Notes a change that no version describes, if a copy from an original runs. The floor then rises to its start.</summary>
    public static void ChangedAny(CommitGroup group)
    {
        if (Runs(group.Positions)) group.Positions = group.Positions with { CopiedUpTo = double.PositiveInfinity };
    }

    /// <summary>
    /// Makes another copy due to each node of v5 that may have had this change before it got the row from here (rule 22). Its rounds cannot find the row,
    /// because what a copy brings is in no log.
    /// </summary>
    public static void Crosses(CommitGroup group, PendingRow row, in CopiedChange copied, NodeName source)
    {
        var copiedTo = group.Positions.CopiedTo;
        if (copiedTo.IsEmpty || row.Stored is null || row.Current is not { } merged || group.State.Name.IsSystem) return;
        if (!V5Raise.HasOthers(merged, copied.Stamp.Origin) && merged.Adds.All(IsOf(copied.Stamp.Origin))) return;
        foreach (var (peer, given) in copiedTo)
            if (peer != source && copied.Stamp.Version <= Math.Max(given.Until, given.SentAt)) copiedTo = copiedTo.SetItem(peer, given.Due());
        group.Positions = group.Positions with { CopiedTo = copiedTo };

        static Func<CounterAdd, bool> IsOf(NodeName origin) => add => add.Stamp.Origin == origin;
    }

    /// <summary>The version up to which the log may lack changes of the source after this copy.</summary>
    public static double Floor(CommitGroup group, CopyCursor cursor)
    {
        // A start in the far future must not go into the log, whose clock would follow it.
        if (cursor.StartPosition > group.Now + group.State.Settings.MaxClockAheadMs) return cursor.StartPosition;
        return Math.Min(cursor.StartPosition, Math.Max(group.Positions.CopiedUpTo, group.Positions.Seen.GetValueOrDefault(cursor.Source)));
    }

    /// <summary>Logs a transaction without changes, by which other nodes pass from the floor to the start of the copy without a gap.</summary>
    public static void PassTo(CommitGroup group, NodeName source, double start)
    {
        var through = group.Positions.Through.GetValueOrDefault(source);
        if (start <= through) return;
        group.Log(new Stamp(start, source), through, null, []);
        group.Positions = group.Positions with { Through = group.Positions.Through.SetItem(source, start) };
    }
}
