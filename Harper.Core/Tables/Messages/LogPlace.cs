using Harper.Core.Positions;
using Harper.Core.Rest;
using Harper.Core.TransactionLog;

namespace Harper.Core.Messages;

/// <summary>
/// How far a reader has read the changes and messages of a database. It holds on every node of ours, although their logs have the entries in other orders:
/// a vector stands for what came in the order of its origin, and <see cref="LooseMarks"/> for the rest.
/// </summary>
/// <param name="Log">Names the log that <paramref name="Position"/> belongs to.</param>
/// <param name="Position">The reader has passed all entries up to here.</param>
internal sealed record LogPlace(EventId Seen, LooseMarks Loose, double Log, double Position)
{
    /// <summary>The place of a reader that wants only what comes from now on.</summary>
    public static LogPlace AtEnd(ReplicationPositions positions) =>
        new(new EventId(positions.CopyVector), LooseMarks.At(positions.Head), EventMarks.LogOf(positions), positions.Head);

    /// <summary>Null: the text is no place.</summary>
    public static LogPlace? Parse(string text) =>
        EventId.Parse(text) is { Marks: { } marks, Loose: { } loose } id
            ? new LogPlace(id with { Marks = null, Loose = null }, loose.Since > 0 ? loose : loose with { Since = marks.Position }, marks.Log, marks.Position)
            : null;

    public override string ToString() => (Seen with { Marks = new EventMarks(Log, Position, 0, 0, 0, 0), Loose = Loose }).ToString();

    /// <summary>False: a trim or a copy has left the log without entries that the reader lacks.</summary>
    public bool IsWithin(ReplicationPositions positions)
    {
        foreach (var (origin, floor) in positions.Floor)
            if (Seen.Seen.GetValueOrDefault(origin) < Math.Min(floor, positions.Through.GetValueOrDefault(origin))) return false;
        return true;
    }

    /// <summary>The same place in the log of this node, and the position after which that log must be read.</summary>
    public (LogPlace Place, double After) OpenIn(ReplicationPositions positions, Func<double, int, LogStretch> readLog)
    {
        var log = EventMarks.LogOf(positions);
        if (log == Log && Position <= positions.Head) return (this, Position);
        var loose = Loose.In(readLog, Position);
        var after = Math.Min(Seen.StartIn(positions), positions.UnorderedTo > loose.Since ? loose.Since : positions.Head);
        return (new LogPlace(Seen, loose with { Since = Math.Min(loose.Since, positions.Head) }, log, after), after);
    }

    public bool IsNew(LoggedTransaction entry, int index) =>
        entry.Position > Position && (double.IsNaN(entry.Previous) ? Loose.IsNew(entry, index) : !Seen.Has(entry.Stamp, index));

    /// <summary>The place after one change of an entry.</summary>
    public LogPlace After(LoggedTransaction entry, int index) =>
        index >= entry.Changes.Length - 1 ? After(entry)
        : !IsNew(entry, index) ? this
        : double.IsNaN(entry.Previous) ? this with { Loose = Loose.After(entry, index) }
        : this with { Seen = Seen.Within(entry.Stamp, index) };

    /// <summary>The place after a whole entry.</summary>
    public LogPlace After(LoggedTransaction entry) =>
        entry.Position <= Position ? this
        : double.IsNaN(entry.Previous) ? this with { Loose = Loose.After(entry, entry.Changes.Length - 1), Position = entry.Position }
        : this with { Seen = Seen.After(entry.Stamp), Position = entry.Position };
}
