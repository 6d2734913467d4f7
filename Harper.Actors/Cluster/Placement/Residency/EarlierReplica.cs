using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Routing.Following;
using Harper.Actors.TransactionLog;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Residency;
using Harper.Core.Routing.Following;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Residency;

/// <summary>
/// A replica of version 0.2.0 or earlier during one search. It keeps no replaced rows, so only a log tells what has changed there between two of its answers.
/// </summary>
/// <param name="hear">Gets each such change of the table.</param>
internal sealed class EarlierReplica(SpreadTable table, NodeName node, Action<Change> hear)
{
    private const long MostLogBytes = 32 << 20;

    /// <summary>The replica's vector at the last look, and the positions of this node just before.</summary>
    private (ImmutableDictionary<NodeName, double> Vector, ReplicationPositions Own)? _last;

    /// <summary>Its database was written during the search, or just before.</summary>
    public bool HasChangedLately { get; private set; }

    /// <param name="question">Null: the replica is only asked for its changes.</param>
    /// <exception cref="OperationError">It did not answer in time, or its changes cannot be told.</exception>
    public async Task<ReadOnlyMemory<byte>> AskAsync(HolderQuestion? question, TimeSpan patience, CancellationToken cancellation)
    {
        var isFirst = _last is null;
        if (isFirst) await LookAsync(patience, cancellation).ConfigureAwait(false);
        var answer = question is null ? default : await table.SendAsync(node, question, patience, cancellation).ConfigureAwait(false);
        if (!isFirst) await LookAsync(patience, cancellation).ConfigureAwait(false);
        return answer;
    }

    private async Task LookAsync(TimeSpan patience, CancellationToken cancellation)
    {
        var own = table.Database.Engine.Positions;
        var vector = HolderAnswer.ReadVector(await table.SendAsync(node, table.Question(HolderTopic.Rows), patience, cancellation).ConfigureAwait(false));
        HasChangedLately |= vector.Values.Any(version => version > table.Now - ReplacedRows.LatelyMs);
        if (_last is var (before, ownBefore))
        {
            foreach (var (origin, version) in vector.Where(each => each.Value > before.GetValueOrDefault(each.Key)))
            {
                HasChangedLately = true;
                var span = new OriginQuestion(origin, before.GetValueOrDefault(origin), version);
                var reading = table.Definition is { IsRouted: true }
                    ? ReadItsLogAsync(span with { From = before.Values.DefaultIfEmpty().Max(), NeedsValues = true }, patience, cancellation)
                    : ReadOwnLogAsync(span, ownBefore, patience, cancellation);
                await reading.ConfigureAwait(false);
            }
        }

        _last = (vector, own);
    }

    private async Task ReadItsLogAsync(OriginQuestion span, TimeSpan patience, CancellationToken cancellation)
    {
        for (var hasMore = true; hasMore;)
        {
            var (answer, failure) = await table.Routed.AskAsync(node, FollowAnswers.Changes, span.Write(), patience, cancellation).ConfigureAwait(false);
            var stretch = OriginStretch.Read(answer?.Body ?? throw new OperationError(502, failure!), span.Origin, table.Name);
            if (stretch.IsShort) throw new OperationError(502, "its log does not reach back to the beginning of the search");
            Hear(stretch.Transactions);
            (span, hasMore) = (span with { After = stretch.Through }, stretch.HasMore);
        }
    }

    /// <summary>Every node gets every change of a table that is not routed. Those of originals come in no order that could be waited for.</summary>
    private async Task ReadOwnLogAsync(OriginQuestion span, ReplicationPositions ownBefore, TimeSpan patience, CancellationToken cancellation)
    {
        var (database, origin) = (table.Database, span.Origin);
        bool HasAll() => database.Engine.Positions is var own && (own.Cursors.ContainsKey(origin) || own.CopyVector.GetValueOrDefault(origin) >= span.Until);
        if (!await database.WaitUntilAsync(HasAll, patience, cancellation).ConfigureAwait(false))
            throw new OperationError(502, $"it has changes of {origin} that this node lacks");

        // No position is below its version.
        var log = new LogFollower(database, ownBefore, ownBefore.Through.GetValueOrDefault(origin) > span.After ? span.After : ownBefore.Head);
        for (var (end, bytes) = (database.Engine.Positions.Head, 0L); log.After < end && log.ReadEntries(end) is { Transactions: [.., var last] } stretch;)
        {
            if ((bytes += stretch.Transactions.Sum(entry => (long)entry.Bytes)) > MostLogBytes)
                throw new OperationError(502, $"its changes of {origin} lie too far back in the log");
            Hear(stretch.Transactions.Where(entry => entry.Stamp.Origin == origin && entry.Stamp.Version > span.After));
            log.After = last.Position;
        }
    }

    private void Hear(IEnumerable<LoggedTransaction> entries)
    {
        foreach (var logged in entries.SelectMany(entry => FollowAnswers.ChangesOf(entry, table.Name))) hear(logged.Change);
    }
}
