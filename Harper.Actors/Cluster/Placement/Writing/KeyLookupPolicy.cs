using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Operations.Verification;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations.Writes;
using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Actors.Writing;

/// <summary>Asks a complete replica which of the written records exist, while this node's replica lacks rows (ADR 60).</summary>
internal sealed class KeyLookupPolicy(OtherNodes others, NewcomerReplicas newcomer) : WritePolicy
{
    public const string Operation = "find_keys";
    public const int MostKeys = 4096;

    /// <summary>Each call opens a connection. A write that finds no free one in time goes on without an answer.</summary>
    private const int MostCalls = 16;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _calls = new(MostCalls);
    private volatile string? _lastAnswered;

    public override bool Concerns(IDatabaseHandle database, WriteList writes) =>
        database.Engine.Positions.Missing is not null || newcomer.IsFirstWrite(database);

    public override async ValueTask<CommitRequest.Local> FetchAsync(PendingWrite write, CommitRequest.Local request, FetchRoom room)
    {
        var (database, writes) = (write.Database, request.Writes);
        if (newcomer.IsFirstWrite(database)) await newcomer.BeforeFirstWriteAsync(write.Cancellation).ConfigureAwait(false);
        if (database.Engine.Positions.Missing is null) return request;

        var exists = new bool?[writes.Length];
        var (isAnswered, mayNeedValues) = (true, false);
        var named = Enumerable.Range(0, writes.Length).Where(index => IncompleteWrites.MayNameRecord(writes[index]));
        foreach (var ofTable in named.GroupBy(index => writes[index].Table))
        {
            // The leader validates the writes to a strongly consistent table.
            if (database.Engine.Catalog.Find(ofTable.Key) is not { } table || !table.Allows(TableFeature.MixedTransaction)) continue;
            if (database.Replica().Allows(ReplicaUse.TrustAbsence, table)) continue;
            mayNeedValues |= write.Writes.HasConditions || request.Rights is not null;
            foreach (var indexes in ofTable.Chunk(MostKeys).TakeWhile(_ => isAnswered))
            {
                var keys = Array.ConvertAll(indexes, index => writes[index].Key.Span.ToArray());
                var found = await AskAsync(database.Name, table.Name, keys, write.Cancellation).ConfigureAwait(false);
                isAnswered = found is not null;
                for (var at = 0; at < found?.Length; at++) exists[indexes[at]] = found[at];
            }
        }

        if ((!isAnswered || mayNeedValues) && database is DatabaseHandle { Grace: { } grace })
        {
            await grace.WaitForBacklogAsync(database, write.Cancellation).ConfigureAwait(false);
            await grace.WaitAsync([.. writes.Select(each => (database.Name, each.Table)).Distinct()], write.Cancellation).ConfigureAwait(false);
        }

        return request with { ExistsOnPeer = exists };
    }

    /// <returns>Null: no complete replica has answered.</returns>
    private async Task<bool[]?> AskAsync(DatabaseName database, TableName table, byte[][] keys, CancellationToken cancellation)
    {
        var peers = ((IVerificationPeers)others).Of(database, table, inStep: false).Where(peer => others.ConnectionWith(peer) is not null);
        if (!await _calls.WaitAsync(Deadline, cancellation).ConfigureAwait(false)) return null;
        try
        {
            var question = new { Operation, Database = database.Value, Table = table.Value, Keys = keys };
            foreach (var peer in peers.OrderByDescending(peer => peer.Value == _lastAnswered).Take(3))
            {
                // A peer fails if it is unreachable, incomplete itself, or of an earlier release.
                var (answer, failure) = await others.TryCallAsync(peer, question, Deadline, cancellation).ConfigureAwait(false);
                if (failure is not null || !answer.TryGetProperty("exists", out var found) || found.GetArrayLength() != keys.Length) continue;
                _lastAnswered = peer.Value;
                return [.. found.EnumerateArray().Select(each => each.GetBoolean())];
            }

            return null;
        }
        finally
        {
            _calls.Release();
        }
    }
}
