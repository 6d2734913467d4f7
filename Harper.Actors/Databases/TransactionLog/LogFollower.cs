using Harper.Actors.Databases;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.TransactionLog;

namespace Harper.Actors.TransactionLog;

/// <summary>
/// One reader's way through the log of a database, under all that serves subscribers. It keeps the position, reads from the tail or the store, and notices
/// gaps. The reader sleeps by a <see cref="LogWait"/>.
/// </summary>
/// <param name="known">The positions of the database when the reader's place was taken.</param>
internal sealed class LogFollower(IDatabaseHandle database, ReplicationPositions known, double after)
{
    public const int StretchBytes = 256 << 10;

    /// <summary>The position after which the next read begins. The reader moves it, because it may take only a part of a stretch.</summary>
    public double After { get; set; } = after;

    /// <summary>The positions at the last look for a gap.</summary>
    public ReplicationPositions Known { get; private set; } = known;

    /// <summary>The next entries as they were logged.</summary>
    /// <param name="reaches">A position that the log is known to reach. The tail in memory gets a commit a moment after the positions show it.</param>
    public LogStretch ReadEntries(double reaches = 0) =>
        database.ReadLog(After, StretchBytes) is var near && (!near.Transactions.IsEmpty || reaches <= After)
            ? near : database.Engine.ReadLog(After, StretchBytes);

    /// <summary>The same with the changes in the order in which subscribers count them.</summary>
    public LogStretch ReadEvents(double reaches = 0) => database.AsEvents(ReadEntries(reaches));

    /// <summary>The next events, as soon as there are any. The position moves past them.</summary>
    /// <exception cref="OperationError">503: the database was closed.</exception>
    public async ValueTask<LogStretch> NextAsync(LogWait wait, IDatabaseDirectory databases)
    {
        while (true)
        {
            wait.Listen();
            await wait.UntilAsync(this, int.MaxValue).ConfigureAwait(false);
            if (databases.Find(database.Name) != database) throw new OperationError(503, $"Database '{database.Name}' is closed");
            if (ReadEvents() is not { Transactions: [.., var last] } stretch) continue;
            After = last.Position;
            return stretch;
        }
    }

    /// <summary>False: since the last call, the database was made anew, or a trim or a copy has left the log without entries that the reader lacks.</summary>
    /// <param name="isWithin">Whether the log reaches back to the reader's place. It is asked only when the floor has moved.</param>
    public bool IsWhole<TPlace>(TPlace place, Func<TPlace, ReplicationPositions, bool> isWithin)
    {
        var (before, now) = (Known, Known = database.Engine.Positions);
        return before.Incarnation == now.Incarnation && (ReferenceEquals(before.Floor, now.Floor) || isWithin(place, now));
    }
}
