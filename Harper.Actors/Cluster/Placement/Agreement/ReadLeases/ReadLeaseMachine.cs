using Harper.Actors.Consensus;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>Takes the requests of lease holders at hubs and at the leader. The topic has no entries in the Raft log.</summary>
internal sealed class ReadLeaseMachine(AgreedDatabases all) : IAgreedMachine
{
    public Task<ReadOnlyMemory<byte>> AnswerAsync(ILeadership lead, NodeName asker, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var asked = ReadLeaseRequest.Read(request.Span);
        if (all.Databases.Find(asked.Database) is null) throw Refused(asked);
        return all.Machine!.TermOf(lead).CommitsOf(asked.Database).Leases.AnswerAsync(asked);
    }

    /// <summary>A hub serves only nodes to which it sends all leased tables of the database.</summary>
    public async Task<ReadOnlyMemory<byte>> RelayAsync(NodeName asker, ReadOnlyMemory<byte> request, PassOn passOn)
    {
        var asked = ReadLeaseRequest.Read(request.Span);
        var known = all.View.Current;
        if (known.Plan.Find(asker) is not { } peer || !all.Parts.MayGrantReadLeases()) throw Refused(asked);
        var sent = AgreedFlows.LinkOf(known, peer, asked.Database, all.Databases.Find(asked.Database)?.Engine.Catalog).SessionSends;
        if (sent.IsNone) throw Refused(asked);
        var answer = await passOn(request, hub => AgreedFlows.MayForwardReads(all.View, all.Databases, asked.Database, hub)).ConfigureAwait(false);
        if (asked.Step != ReadLeaseStep.Watch) return answer;

        // The holder acknowledges whole notices, so it gets none that names a table which it may not know.
        var tables = ReadLeaseNotice.Read(answer.Span).Tables;
        return tables.All(table => table.Name == HiddenTables.Schema || sent.Allows(table.Name)) ? answer : throw Refused(asked);
    }

    public ValueTask ApplyAsync(IReadOnlyList<AgreedEntry> entries, CancellationToken cancellation) => default;

    public ValueTask<ReadOnlyMemory<byte>> SnapshotAsync(CancellationToken cancellation) => default;

    public ValueTask RestoreAsync(ReadOnlyMemory<byte> snapshot, CancellationToken cancellation) => default;

    private static OperationError Refused(ReadLeaseRequest request) => new(503, $"No read lease is available for database '{request.Database}'");
}
