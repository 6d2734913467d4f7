using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Sessions;
using Harper.Core.Transactions;

namespace Harper.Actors.Writing;

/// <summary>Takes the writes that peers pass on into this node's pipeline. Safe for any thread.</summary>
internal sealed class ForwardedWrites(SpreadTables tables, WritePipeline pipeline, GeneratedKeys keys, Func<WriteList> newList)
{
    /// <param name="peer">The node that the socket is known to come from; null: it was let in by the credentials of a super_user.</param>
    public async Task<ReadOnlyMemory<byte>> AnswerAsync(IDatabaseHandle database, string? peer, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        var passed = PassedWrite.Read(body.Span);
        return await AnswerAsync(database, peer is null ? passed : passed with { Sender = new NodeName(peer) }, statesCase: true, cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Never fails, because an error in the place of an answer would tell the sender that nothing was begun.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerAsync(IDatabaseHandle database, PassedWrite passed, bool statesCase, CancellationToken cancellation)
    {
        var writes = newList();
        try
        {
            var write = new PendingWrite(database, writes, passed.Request.User, passed.Wish, cancellation)
            {
                Sender = passed.Sender,
                Hops = Math.Min(passed.Hops, PendingWrite.MostHops),
            };
            var result = Admit(write, passed) ?? await pipeline.RunAsync(write).ConfigureAwait(false);
            var counted = Enumerable.Range(0, writes.Count).Where(at => writes[at].KeyOrigin == KeyOrigin.Counted).Select(at => writes[at].Key);
            return new PassedOutcome(result, [.. counted]).Write(statesCase);
        }
        catch (Exception failure)
        {
            var unknown = WriteForwarding.Unknown(tables.Peers.Self, failure is OperationCanceledException ? "it is stopping" : "it has failed");
            return new PassedOutcome(unknown, []).Write(statesCase);
        }
        finally
        {
            writes.Release();
        }
    }

    /// <summary>Fills the list of the write. Null: it may run.</summary>
    private WriteResult? Admit(PendingWrite write, PassedWrite passed)
    {
        var (database, writes, request, catalog) = (write.Database, write.Writes, passed.Request, write.Database.Engine.Catalog);
        try
        {
            DatabaseLookup.RefuseSystem(database.Name);
            (writes.Steps, writes.Name, writes.Holders, writes.MaySplit) = (request.Steps, request.Name, request.Holders, passed.MaySplit);
            writes.Rights = request.Rights;
            for (var at = 0; at < request.Writes.Length; at++)
            {
                // Only the node that stores a counted key can remember that it has given it.
                var (one, table) = (request.Writes[at], database.Require(request.Writes[at].Table, 404));
                if (one.KeyOrigin == KeyOrigin.Counted) one = TableEncoder.Of(table).WithKey(one, keys.For(database, table).Next());
                writes.Add(one, request.SentKeys?.GetValueOrDefault(at) ?? default);
            }

            var receives = tables.Membership.LinkWith(passed.Sender, LocalDatabase.Of(catalog)).Receives;
            foreach (var name in request.Writes.Select(one => one.Table).Distinct().Where(name => !LocalTables.MayPass(catalog, name, receives)))
            {
                if (Array.Exists(pipeline.PoliciesOf(database, writes), policy => policy.Admits(write, database.Require(name, 404)))) continue;
                throw OperationError.Bad($"The transaction belongs on {tables.Peers.Self}, which takes no changes of '{name}' from {passed.Sender}: "
                    + "write the tables apart, or open the direction");
            }

            return Borders.StrictWrites.RefuseUnheardRules(catalog, passed, tables.Peers.Self);
        }
        catch (OperationError error)
        {
            return WriteResult.Unwritten(error);
        }
    }
}
