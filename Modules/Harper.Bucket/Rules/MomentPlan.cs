using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Buckets;

/// <summary>Decides whether the chains of a cluster hold one whole moment, and from which bases it is built (ADR 25).</summary>
internal sealed class MomentPlan
{
    /// <summary>Every running node renews its mark more often.</summary>
    public const double LongestIdleMs = 2 * 3_600_000;

    /// <summary>A node that has been silent for less is waited for, if others have writes of it that its own chain lacks.</summary>
    private const double PatienceMs = 10_000;

    /// <summary>By so much the clocks of two nodes may differ (rule 8).</summary>
    private const double ClocksApartMs = 60_000;

    private readonly RestoreWish _wish;
    private readonly List<ChainAt> _chains, _reaching;

    /// <exception cref="InvalidDataException">A chain that the moment needs is damaged.</exception>
    public MomentPlan(IReadOnlyList<ChainAt> cluster, double moment, RestoreWish wish)
    {
        (Moment, _wish) = (moment, wish);
        SegmentsAfter = cluster.Max(chain => chain.Newest.Number - chain.Head.Number);
        Names = [.. cluster.SelectMany(chain => chain.Newest.Peers.Keys.Append(chain.Node))];
        var current = cluster.OrderBy(chain => chain.Head.Began).GroupBy(chain => chain.Node)
            .Select(lives => lives.LastOrDefault(chain => chain.Head.Began <= moment) ?? lives.First()).ToList();
        var removed = current.Where(chain => chain.Damage is null && Reaches(chain))
            .SelectMany(chain => chain.Head.Removed.Intersect((chain.Before ?? chain.Head).Removed)).ToHashSet();
        _chains = current.FindAll(chain => !removed.Contains(chain.Node));
        if (_chains.Find(chain => chain.Damage is not null) is { } damaged) throw new InvalidDataException(damaged.Damage);
        _reaching = _chains.FindAll(Reaches);
        if (wish.Node is { } node && !_chains.Exists(chain => chain.Node == node)) Problems.Add($"the bucket has nothing of a member {node}");
        if (_reaching.Count == 0) Problems.Add("no node has written that time to the bucket");
        else Plan(cluster);
    }

    public double Moment { get; }

    /// <summary>Every node that the cluster is known to have had, also after the moment.</summary>
    public HashSet<string> Names { get; }

    /// <summary>The most segments that any chain has after the moment.</summary>
    public long SegmentsAfter { get; }

    public List<DatabasePlan> Databases { get; } = [];

    /// <summary>Null: there were none.</summary>
    public ChainBase? Applications { get; private set; }

    /// <summary>The databases that have had tables for a while, whether or not they can be restored.</summary>
    public List<string> Existing { get; } = [];

    /// <summary>Why the moment is not whole.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>The nodes whose marks have yet to reach the moment.</summary>
    public List<string> Late { get; } = [];

    /// <summary>What the operator should know about a moment that is whole.</summary>
    public List<string> Notes { get; } = [];

    public static string Text(double time) => $"{DateTime.UnixEpoch.AddMilliseconds(Math.Floor(time)):yyyy-MM-dd'T'HH:mm:ss.fff'Z'}";

    /// <summary>The moments of which one is the last that is whole, newest first.</summary>
    public static IEnumerable<double> Candidates(IEnumerable<ChainHead> newest) =>
        newest.SelectMany(head => head.Databases.Values.Select(each => each.Since).Append(head.Mark)).Where(time => time > 0).Distinct().OrderDescending();

    /// <summary>Chains belong to one cluster if either has ever heard of the other. So a restored cluster is another one.</summary>
    public static List<List<ChainHead>> Clusters(IEnumerable<ChainHead> newest) =>
        Connected(newest.OrderBy(head => head.Began), (one, other) => one.Known.Contains(other.Chain));

    /// <summary>Whether a chain serves only earlier moments, because its node has begun another or was removed.</summary>
    public static bool IsFormer(ChainHead head, IEnumerable<ChainHead> newest) =>
        newest.Any(other => other.Node == head.Node ? other.Began > head.Began : other.Mark > head.Mark && other.Removed.Contains(head.Node));

    private static List<List<T>> Connected<T>(IEnumerable<T> all, Func<T, T, bool> names)
    {
        var (left, groups) = (all.ToList(), new List<List<T>>());
        while (left.Count > 0)
        {
            List<T> group = [left[0]];
            for (var i = 0; i < group.Count; i++) group.AddRange([.. left.Except(group).Where(other => names(group[i], other) || names(other, group[i]))]);
            groups.Add(left.FindAll(group.Contains));
            left.RemoveAll(group.Contains);
        }

        return groups;
    }

    private bool Reaches(ChainAt chain) => chain.Head.Began <= Moment && chain.Head.Mark >= Moment;

    private void Plan(IReadOnlyList<ChainAt> cluster)
    {
        // The peers of a node that has begun anew name its former chain until they hear of the new one.
        foreach (var (node, peer) in _reaching.SelectMany(chain => chain.Head.Peers).DistinctBy(peer => peer.Value.Chain))
            if (peer is { Chain: { } id, IsElsewhere: false } && cluster.All(chain => chain.Head.Chain != id && !(chain.Node == node && Reaches(chain))))
                Problems.Add($"the objects of {node} below {id}/ are missing, or have another passphrase");
        foreach (var ended in _chains.Where(chain => chain.Head.Mark < Moment)) JudgeEnd(ended);
        Problems.AddRange(
            from chain in _reaching
            from drop in chain.Head.Dropped
            where drop.Value > Moment && IsWanted(drop.Key)
            group chain.Node by drop.Key into nodes
            select $"{string.Join(", ", nodes)} dropped the database '{nodes.Key}' with the end of its log");

        foreach (var name in _chains.SelectMany(chain => chain.Head.Databases.Keys).Distinct().Where(IsWanted).Order(StringComparer.Ordinal))
            if (!new DatabaseName(name).IsSystem) PlanDatabase(name);
        if (_wish.Database is { } only && only != DatabaseName.System.Value && Databases.Count + Problems.Count == 0)
            Problems.Add($"there was no database '{only}' with a table");
        PlanOwnParts();
    }

    private bool IsWanted(string database) => _wish.Database is null || _wish.Database == database;

    /// <summary>The cluster went on without a node that was away, and so does the moment.</summary>
    private void JudgeEnd(ChainAt ended)
    {
        var (node, mark) = (ended.Node, ended.Head.Mark);
        var last = _reaching.SelectMany(chain => chain.Head.Databases.Values).Select(database => database.Through.GetValueOrDefault(node)).Append(0).Max();

        // While the node still wrote, the shares of a transaction were on their way, and only its own log has all of them.
        var hasShares = ended.Tables.SelectMany(tables => tables).Any(table => !table.Definition.Allows(TableFeature.WholeBackup));
        var isTorn = last > mark && Moment - (hasShares ? last : mark) < PatienceMs;
        if (_reaching.Exists(chain => chain.Head.Peers.GetValueOrDefault(node) is { IsElsewhere: true, Chain: var now } && now != ended.Head.Chain))
            Notes.Add($"{node} has not written to this bucket after {Text(mark)}");
        else if (!IsAway(node) || isTorn)
        {
            Late.Add(node);
            Problems.Add($"the bucket has {node} only up to {Text(mark)}");
        }
        else Notes.Add($"{node} was away. Of its writes after {Text(mark)} there is what had reached the other nodes");
    }

    private bool IsAway(string node) =>
        _reaching.Where(chain => chain.Head.Peers.ContainsKey(node) || chain.Head.Removed.Contains(node)).ToList() is [_, ..] knowing
        && knowing.TrueForAll(chain => chain.Head.Peers.GetValueOrDefault(node)?.IsAway != false);

    /// <summary>Users and applications are each node's own, so they come from one.</summary>
    private void PlanOwnParts()
    {
        var system = DatabaseName.System.Value;
        var having = _chains.FindAll(chain => chain.Head.Databases.ContainsKey(system) && (_wish.Node is null || chain.Node == _wish.Node));
        var owner = having.Where(chain => chain.BasesOf(system, Moment).Count > 0).OrderByDescending(chain => chain.Node == _wish.Self.Value && Reaches(chain))
            .ThenByDescending(Reaches).FirstOrDefault();
        if (owner is null)
        {
            (having.Count > 0 && _wish.Database is null ? Problems : Notes).Add("the bucket has no users and no applications of that time");
            return;
        }

        if (!Reaches(owner))
        {
            (Moment - owner.Head.Mark > LongestIdleMs && _wish.Database is null ? Problems : Notes)
                .Add($"the users and applications are those that {owner.Node} had at {Text(owner.Head.Mark)}");
        }

        Databases.Add(new DatabasePlan(DatabaseName.System, Moment, [new(owner, owner.BasesOf(system, Moment)[^1])], new HashSet<TableName>(), Moment));
        if (_wish.Database is null) Applications = owner.Newest.Bases.FindLast(each => each.Database == ChainBase.Applications && each.Time <= Moment);
    }

    private void PlanDatabase(string name)
    {
        var having = Sharing(name);
        var tables = having.SelectMany(chain => chain.Living(name, Moment)).ToList();
        if (tables.Count == 0 && having.TrueForAll(chain => chain.Tables[name].Any() || chain.Head.Databases[name].Obstacle is null)) return;

        if (tables.Exists(table => table.Born < Moment - PatienceMs)) Existing.Add(name);
        var shared = tables.Where(table => !table.Allows(TableFeature.WholeBackup)).Select(table => table.Name).ToHashSet();
        var allowed = having.FindAll(chain => BucketRules.MayRead(chain.Tables[name], chain.Head, _wish));
        var usable = allowed.FindAll(chain => chain.BasesOf(name, Moment).Count > 0);
        var keepsFrom = usable.Select(chain => chain.Head.Mark).Append(Moment).Min() - ClocksApartMs;
        var sources = usable.ConvertAll(chain => chain.BasesOf(name, Moment) is var bases && shared.Count == 0
            ? new RestoreSource(chain, bases[^1])
            : new RestoreSource(chain, bases.FindLast(each => each.Time <= keepsFrom) ?? bases[0]));

        // The others may have forgotten deletes that came after the end of a chain, whose rows would then come back.
        sources =
            sources.FindAll(old => Reaches(old.Chain) || sources.TrueForAll(other => Math.Min(other.Base.Time, other.State.SettledTo) <= old.Chain.Head.Mark));
        foreach (var chain in allowed.Except(usable).Where(chain => IsMissed(chain, name, sources)))
            Problems.Add($"the bucket lacks the database '{name}' of {chain.Node} at that time: {WhyLacking(chain, name)}");

        var members = having.SelectMany(chain => chain.Head.Databases[name].Members.Add(chain.Node)).ToHashSet();
        BucketRules.JudgeShares(tables, members, [.. sources.Select(source => source.Chain.Node)], _wish, Problems, Notes);
        if (sources.Count > 0) Databases.Add(new DatabasePlan(new DatabaseName(name), Moment, sources, shared, keepsFrom));
        else if (allowed.Count == 0) Problems.Add($"the database '{name}' has a strict table, and this node is not inside its place");
    }

    /// <summary>The nodes that replicate a database with each other, the best first.</summary>
    private List<ChainAt> Sharing(string name)
    {
        var ranked = _chains.Where(chain => chain.Head.Databases.ContainsKey(name))
            .OrderByDescending(
            chain => (chain.Node == _wish.Node, Reaches(chain), chain.Head.Databases[name].IsWhole, chain.Head.Databases[name].Members.Count))
            .ThenByDescending(chain => chain.Node == _wish.Self.Value);
        var groups = Connected(ranked, (one, other) => one.Head.Databases[name].Members.Contains(other.Node));
        foreach (var apart in groups.Skip(1)) Notes.Add($"{apart[0].Node} had another database '{name}', which is left out: --node chooses it");
        return groups[0];
    }

    /// <summary>A node without a base is not missed if the others have long had all its writes.</summary>
    private bool IsMissed(ChainAt chain, string name, List<RestoreSource> sources)
    {
        if (sources.Count == 0) return true;
        if (chain.Head.Began > Moment && sources.TrueForAll(source => !source.State.Members.Contains(chain.Node))) return false;
        var own = chain.Head.Databases[name].Through.GetValueOrDefault(chain.Node);
        return !IsAway(chain.Node) && (own > Moment - ClocksApartMs || own > sources[0].State.Through.GetValueOrDefault(chain.Node));
    }

    private string WhyLacking(ChainAt chain, string name) => chain.Head.Databases[name].Obstacle
        ?? (chain.Newest.Bases.Find(each => each.Database == name && each.Time > Moment) is { } next
            ? $"its next base is of {Text(next.Time + 1)}"
            : "its base was not finished");
}
