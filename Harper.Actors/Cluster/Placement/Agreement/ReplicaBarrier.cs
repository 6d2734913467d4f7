using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Peers;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;

namespace Harper.Actors.Agreement;

/// <summary>
/// Waits until every member has applied this node's latest Raft commit, and until this node has what they wrote before it (ADR 68).
/// Any thread may use it.
/// </summary>
internal sealed class ReplicaBarrier(MembershipView view, IDatabaseDirectory databases, OtherNodes others)
{
    public const string Operation = "await_commit";

    private static readonly TimeSpan PeerDeadline = TimeSpan.FromSeconds(15), ArrivalDeadline = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <returns>The members for which that has failed.</returns>
    public async Task<List<AbsentMember>> PassAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        await others.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        var commit = AgreedOrigin.LatestStampIn(database.Engine.Positions.Through);
        await SyncAsync(database).ConfigureAwait(false);
        var failures = await Task.WhenAll(others.All.Where(peer => !others.IsOriginal(peer)).Select(PassPeerAsync)).ConfigureAwait(false);
        return [.. failures.OfType<AbsentMember>()];

        async Task<AbsentMember?> PassPeerAsync(NodeName peer)
        {
            try
            {
                var version = await CallAsync(Operation, peer, database.Name, commit, PeerDeadline, cancellation).ConfigureAwait(false);
                var written = new Stamp(version, peer);
                var hasArrived = await database.WaitForVersionAsync(written, ArrivalDeadline, cancellation).ConfigureAwait(false);
                return hasArrived ? null : new AbsentMember(peer, "this node has not received all its writes");
            }
            catch (PeerCallException failure)
            {
                return RelayedCalls.WasNotPassedOn(failure)
                    ? new AbsentMember(peer, "this node has no direct link to it", IsBehindHub: true)
                    : new AbsentMember(peer, failure.Message);
            }
        }
    }

    /// <summary>Passes the barrier, or refuses a statement with the names of the absent members.</summary>
    /// <param name="action">Follows "cannot".</param>
    /// <param name="risk">What an absent member may do, if the action does not say that.</param>
    public async Task RequireAsync(IDatabaseHandle database, string action, string? risk, CancellationToken cancellation)
    {
        if (await PassAsync(database, cancellation).ConfigureAwait(false) is not [_, ..] absent) return;
        var remedy = absent.Exists(member => member.IsBehindHub)
            ? "run the statement on a hub"
            : "retry when all nodes are connected and have caught up, or remove those that will not return";
        var reason = risk is null ? "" : $", which {risk}";
        throw new OperationError(400, $"cannot {action} without {string.Join(", ", absent)}{reason}: {remedy}") { Sql = ("55000", null) };
    }

    /// <returns>The version of this node's last write, once it has applied the commit.</returns>
    public async Task<double> AnswerAsync(DatabaseName name, Stamp commit, CancellationToken cancellation)
    {
        if (!Receives(name)) return 0;
        // A new database may still be on its way.
        for (var waited = TimeSpan.Zero; databases.Find(name) is null && waited < ArrivalDeadline; waited += Pause)
            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        if (databases.Find(name) is { } database && await database.WaitForVersionAsync(commit, ArrivalDeadline, cancellation).ConfigureAwait(false))
            return await SyncAsync(database).ConfigureAwait(false);
        throw new OperationError(503, $"it is still catching up with database '{name}'");
    }

    /// <summary>Sends an operation that begins with <see cref="AnswerAsync"/>.</summary>
    public async Task<double> CallAsync(string operation, NodeName peer, DatabaseName database, Stamp commit, TimeSpan deadline, CancellationToken cancellation)
    {
        var request = new { Operation = operation, Database = database.Value, Origin = commit.Origin.Value, commit.Version };
        var answer = await others.CallAsync(peer, request, deadline, cancellation).ConfigureAwait(false);
        return answer.GetProperty("written").GetDouble();
    }

    /// <summary>Raft commits are applied without a sync, and a node that lost a fence in a crash would write again.</summary>
    private async Task<double> SyncAsync(IDatabaseHandle database)
    {
        var written = database.VersionOf(others.Self);
        var result = await database.CommitAsync(new CommitRequest.Sync()).ConfigureAwait(false);
        return result is CommitResult.Rejected refusal ? throw WriteResult.ErrorOf(refusal) : written;
    }

    private bool Receives(DatabaseName name)
    {
        var (known, catalog) = (view.Current, databases.Find(name)?.Engine.Catalog);
        return !view.Ready.IsCompleted || known.Plan.Peers.Values.Any(peer => !AgreedFlows.LinkOf(known, peer, name, catalog).SessionReceives.IsNone);
    }

    internal sealed record AbsentMember(NodeName Name, string Reason, bool IsBehindHub = false)
    {
        public override string ToString() => $"{Name} ({Reason})";
    }
}
