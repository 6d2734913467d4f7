using Harper.Actors.Databases;
using Harper.Core.Operations;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Mqtt.Topics;

internal static class LogWait
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>The next transactions after a position, as soon as there are any.</summary>
    /// <exception cref="OperationError">503: the database was closed.</exception>
    public static async ValueTask<LogStretch> NextAsync(
        IDatabaseDirectory databases, IDatabaseHandle database, double after, int maxBytes, CancellationToken cancellation)
    {
        while (true)
        {
            // The log wakes its readers on the writer's thread, which must not run what follows.
            await database.WaitForLogAsync(after, cancellation).ConfigureAwait(false);
            await Task.Yield();
            if (databases.Find(database.Name) != database) throw new OperationError(503, $"Database '{database.Name}' is closed");
            if (database.ReadEvents(after, maxBytes) is { Transactions.IsEmpty: false } stretch) return stretch;

            // The wait also ends at once for a database that is closing, or whose log was emptied.
            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }
    }
}
