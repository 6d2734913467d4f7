using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;

namespace Harper.Actors.Peers;

/// <summary>
/// Waits until the writer has stored what earlier connections handed to it. Every connection begins with this, because it tells the peer how far this node has
/// the peer's changes. If it told too little, a peer that has lost writes would not find out (rule 16).
/// </summary>
internal static class WriterBarrier
{
    /// <summary>A writer that needs longer is busy, not stuck. If the peer is told too little then, some changes are sent twice at most.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    /// <param name="rows">The filter on rows of the connection. The writer must have it before the session looks at any position (rule 48).</param>
    public static async Task PassAsync(IDatabaseHandle database, NodeName peer, RowFilter? rows)
    {
        if (rows is not null || database.Engine.Positions.RowFilters.ContainsKey(peer))
        {
            var stored = await database.CommitAsync(new CommitRequest.Positions([new PositionUpdate.FiltersRows(peer, rows)])).ConfigureAwait(false);
            if (stored is CommitResult.Rejected refusal) throw new InvalidOperationException($"the filter on rows cannot be stored: {refusal.Message}");
            if (EdgeResolution.Swaps(database.Engine.Positions.RowFilters.GetValueOrDefault(peer), rows))
                throw new InvalidOperationException(EdgeGreeting.Swapped);
        }
        else await PassAsync(database).ConfigureAwait(false);
    }

    public static async Task PassAsync(IDatabaseHandle database)
    {
        Task passed = database.CommitAsync(new CommitRequest.Positions([]));
        await passed.WaitAsync(Deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
