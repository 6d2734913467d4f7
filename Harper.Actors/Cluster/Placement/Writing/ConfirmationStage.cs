using Harper.Actors.Databases;
using Harper.Actors.Node;
using Harper.Actors.Operations.Data;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Operations.Writes;
using Harper.Core.Transactions;

namespace Harper.Actors.Writing;

/// <summary>What the <see cref="WritePipeline"/> does about confirmations: how many are due, whether they can come, and from which peers.</summary>
internal sealed class ConfirmationStage(NodeName self, IWriteConfirmation confirmation)
{
    /// <summary>How many peers confirm a write that names no number (<c>replication.confirmation</c>).</summary>
    public int ByDefault { get; set; }

    public ConfirmationWish WithDefault(IDatabaseHandle database, WriteList writes, ConfirmationWish wish) =>
        ByDefault > 0 && DefaultConfirmation.TablesOf(database.Engine.Catalog, writes).Count > 0 ? wish.Under(ByDefault) : wish;

    /// <summary>Refuses a write whose confirmations cannot come, before it is stored.</summary>
    /// <returns>The peers that are away; null: no default holds for the write.</returns>
    public HashSet<NodeName>? RequirePeers(PendingWrite write)
    {
        HashSet<NodeName>? away = write.Wish.Required == 0 ? null : [.. DefaultConfirmation.TablesOf(write.Database.Engine.Catalog, write.Writes)
            .SelectMany(table => RequirePeers(write.Database.Name, table, write.Wish.Required))];
        confirmation.Check(write.Database.Name, write.Wish);
        return away;
    }

    /// <summary>The same for a job, which asks before it prepares its writes.</summary>
    public void RequirePeers(DatabaseName database, TableName table)
    {
        if (ByDefault > 0) RequirePeers(database, table, ByDefault);
    }

    public Task WaitAsync(WritePolicy[] policies, PendingWrite write, CommitResult.Written written)
    {
        // An insert that is repeated after a 504 changes nothing, and yet tells its client that the record is safe.
        if (written.Stamp.Version <= 0 && write.Wish.Required > 0)
        {
            var last = write.Database.Engine.Positions.Through.GetValueOrDefault(self);
            return confirmation.WaitAmongAsync(write.Database.Name, last, write.Wish, [.. WitnessesOf(policies, write)], write.Cancellation);
        }

        if (confirmation.BystandersOf(write.Database, written.Stamp) is [_, ..] bystanders)
            write = write with { Wish = write.Wish with { Bystanders = bystanders } };
        foreach (var policy in policies)
            if (policy.ConfirmAsync(write, written, confirmation) is { } confirming) return confirming;

        // A local write's version is its position in the log, and positions are what peers confirm.
        return confirmation.WaitAsync(write.Database.Name, written.Stamp.Version, write.Wish, write.Cancellation);
    }

    private static bool IsAway(MemberPresence peer) => peer.IsPaused || peer.AwaySinceMs is not null;

    /// <returns>The peers that are away.</returns>
    private List<NodeName> RequirePeers(DatabaseName database, TableName table, int required)
    {
        var peers = confirmation.ReceiversOf(database, table) ?? throw DefaultConfirmation.Passing(required, $"{database}.{table}", there: 0, away: []);
        List<NodeName> away = [.. peers.Where(IsAway).Select(peer => peer.Name)];
        return DefaultConfirmation.RefusalOf(required, $"{database}.{table}", peers.Count, away) is { } refusal ? throw refusal : away;
    }

    /// <summary>The groups of peers that get the records of a write, and how many of each must confirm. With unknown holders, all present must.</summary>
    private IEnumerable<(List<NodeName> Peers, int Needed)> WitnessesOf(WritePolicy[] policies, PendingWrite write)
    {
        var required = write.Wish.Required;
        foreach (var table in DefaultConfirmation.TablesOf(write.Database.Engine.Catalog, write.Writes))
        {
            var receivers = confirmation.ReceiversOf(write.Database.Name, table) ?? [];
            var all = receivers.ConvertAll(peer => peer.Name);
            List<NodeName> present = [.. receivers.Where(peer => !IsAway(peer)).Select(peer => peer.Name)];
            yield return (all, required);
            foreach (var holders in policies.SelectMany(policy => policy.HoldersOf(write, table)).Distinct(HashSet<NodeName>.CreateSetComparer()))
                yield return all.FindAll(holders.Contains) is var getting && getting.Count >= required ? (getting, required) : (present, present.Count);
            foreach (var witnesses in BehindFilters(write, table, all)) yield return witnesses;
        }
    }

    /// <summary>A peer with a filter on rows confirms every position, also of rows that it does not get. So the stored rows say who counts.</summary>
    private IEnumerable<(List<NodeName> Peers, int Needed)> BehindFilters(PendingWrite write, TableName table, List<NodeName> receivers)
    {
        if (confirmation.FiltersOf(write.Database.Name, table) is not { Count: > 0 } filters) yield break;
        using var view = write.Database.OpenView();
        if (view.Catalog.Find(table) is not { } definition) yield break;
        var known = new HashSet<(int Needed, string Peers)>();
        for (var at = 0; at < write.Writes.Count; at++)
        {
            var one = write.Writes[at];
            if (one.Table != table || one.Mode is WriteMode.Check or WriteMode.Publish) continue;
            var (peers, needed) = Bystanders.WitnessesOf(view.ReadRow(definition, one.Key), receivers, filters, write.Wish.Required);
            if (known.Add((needed, string.Join(' ', peers)))) yield return (peers, needed);
        }
    }
}
