using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Routing;
using Harper.Actors.Transport;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Sql.Sharing;
using Harper.Core.Time;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Residency;

/// <summary>The spread tables of a node, for its readers, its peers and its operators. Safe for any thread.</summary>
public sealed class SpreadTables
{
    /// <summary>A socket has only 16 answers under way, and a join takes seconds. So the node runs no more joins for its peers at once.</summary>
    internal const int MostJoins = 8;

    private readonly MembershipView _view;
    private readonly IClock _clock;
    private readonly ConcurrentDictionary<(IDatabaseHandle Database, Guid Table), SpreadTable> _tables = new();
    private readonly ConcurrentDictionary<(DatabaseName Database, TableName Table), ImmutableList<ResidencyFunction>> _functions = new();
    private long _blockedReads;
    private int _joins;

    internal SpreadTables(MembershipView view, IClock clock, ResidencySettings settings, Func<NodeName, Task<IPeerSocket>> dial)
    {
        (_view, _clock, Settings) = (view, clock, settings);
        Peers = new HolderPeers(view, settings, dial);
        Referred = new ReferredHolders(view, Peers, dial);
        Actors = new PlacementActors(this);
    }

    internal ResidencySettings Settings { get; }

    internal HolderPeers Peers { get; }

    internal ReferredHolders Referred { get; }

    internal PlacementActors Actors { get; }

    /// <summary>Null until the node takes writes.</summary>
    internal Writing.ForwardedWrites? Forwarded { get; set; }

    /// <summary>The memory for indexes of vectors, which the answers to other nodes share with the searches here. Null until the node serves reads.</summary>
    internal Core.Vectors.VectorRoom? Vectors { get; set; }

    /// <summary>The same for the columns that scans keep.</summary>
    internal ColumnScans? Scans { get; set; }

    /// <summary>Null until the node serves SQL.</summary>
    internal ShareJoiner? Joiner { get; set; }

    /// <summary>How often a thread has waited for a holder, as that of a copy does.</summary>
    internal long BlockedReads => Interlocked.Read(ref _blockedReads);

    /// <summary>Null until the node has opened them.</summary>
    internal IDatabaseDirectory? Databases { get; private set; }

    /// <summary>Until the node records are read, this node would take itself for the only holder.</summary>
    internal bool IsReady => _view.Ready.IsCompleted;

    internal MembershipSnapshot Membership => _view.Current;

    internal IEnumerable<SpreadTable> All => (Databases?.All ?? []).Where(database => database.Engine.Catalog.HasSpreadTables).SelectMany(Of);

    internal SpreadTables Over(IDatabaseDirectory databases)
    {
        Databases = databases;
        databases.Changed += (_, database) => Watch(database);
        foreach (var database in databases.All) Watch(database);
        return this;

        void Watch(IDatabaseHandle? database) => database?.SchemaChanged += changed =>
        {
            if (changed.Engine.Catalog.HasSpreadTables) Peers.Wake();
        };
    }

    internal SpreadTable Of(IDatabaseHandle database, TableDefinition table) =>
        _tables.TryGetValue((database, table.Incarnation), out var known) ? known : _tables.GetOrAdd((database, table.Incarnation), New(database, table));

    /// <summary>Null: the table is not routed now.</summary>
    internal RoutedTable? RoutedOf(IDatabaseHandle database, TableName name) =>
        database.Engine.Catalog is { HasRoutedTables: true } catalog && catalog.Find(name) is { IsRouted: true } table ? Of(database, table).Routed : null;

    internal SuppliedTables SuppliedTo(NodeName peer, IDatabaseHandle database) => new(peer, table => Of(database, table));

    /// <summary>False: one of the two nodes has no share of a routed table, so they have no row in common.</summary>
    internal bool Compares(IDatabaseHandle database, TableDefinition table, NodeName peer) =>
        table.Residency is null || (Peers.RolesOf(Of(database, table)) is var roles
            && (table.IsRouted ? !roles.IsAttached && roles.Central.Contains(peer) : !(roles.IsAttached && _view.Settings.KeepsAll)));

    internal void NoteBlockedRead() => Interlocked.Increment(ref _blockedReads);

    /// <summary>Forgets tables that were dropped, and spreads those for which the configuration asks.</summary>
    internal async Task FollowSchemaAsync()
    {
        foreach (var known in _tables)
            if (known.Value.Definition is null || Databases!.Find(known.Key.Database.Name) != known.Key.Database) _tables.TryRemove(known);
        foreach (var database in Databases!.All.Where(database => !database.Name.IsSystem && Settings.ReplicateTo(database.Name) > 0))
        {
            var catalog = database.Engine.Catalog;
            var edits = catalog.Tables.Values.Where(table => table is { Residency: null, HasLocks: false } && Replicates(database.Name, table))
                .Where(table => !catalog.Schema.Publishes(table.Declaration))
                .Select(SchemaEdit (table) => new SchemaEdit.Spread(table.Name, null)).ToImmutableArray();

            // A refusal leaves the records on every node, and the next round asks again.
            if (!edits.IsEmpty) await database.CommitAsync(new CommitRequest.Schema(edits)).ConfigureAwait(false);
        }
    }

    /// <exception cref="OperationError">400: the table stays on this node.</exception>
    internal Task SetRuleAsync(DatabaseName name, TableName table, ResidencyRule rule)
    {
        DatabaseLookup.RefuseOwnSchema(name);
        var database = Databases!.Require(name, 404);
        if (!Replicates(name, database.Require(table, 404)))
            throw OperationError.Bad(Exclusions.WordsOf(TableFeature.SpreadingLocal, $"{name}.{table}"));
        return database.CommitOrThrowAsync<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.Spread(table, rule)]));
    }

    internal async Task<IDisposable> SetFunctionAsync(DatabaseName database, TableName table, ResidencyFunction function)
    {
        if (Databases!.Find(database)?.Engine.Catalog.Find(table) is { IsStrict: true })
            throw OperationError.Bad(Exclusions.WordsOf(TableFeature.PlacingFunction, $"{database}.{table}"));
        await SetRuleAsync(database, table, ResidencyRule.OfApplication).ConfigureAwait(false);
        _functions.AddOrUpdate((database, table), [function], (_, earlier) => earlier.Add(function));
        return new Registration(() => _functions.AddOrUpdate((database, table), [], (_, all) => all.Remove(function)));
    }

    /// <exception cref="OperationError">400: the wish names a node that is no member.</exception>
    internal Placement PlacementOf(HoldersWish wish)
    {
        foreach (var node in wish.Named ?? [])
        {
            if (node != Peers.Self && _view.Current.Plan.Find(node) is null)
                throw OperationError.Bad($"'replicateTo' names {node}, which is no node of this cluster: 'cluster_status' lists them");
        }

        return wish.For(Peers.Self);
    }

    /// <summary>The tables of which some record may have no other copy that can be reached than those on these peers.</summary>
    internal IEnumerable<SpreadTable> DependingOn(IReadOnlyCollection<NodeName> peers, bool soon = false) => All.Where(table =>
        table.Share().Map.Nodes is var nodes && nodes.Any(node => peers.Contains(node.Name))
        && (table.Definition is { IsRouted: true }
            ? !RoutingSteps.CanDoWithout(table.Routed.Steering.Look().Situation, peers, soon) : IsNeeded(table, nodes, peers)));

    private static bool IsNeeded(SpreadTable table, ImmutableArray<HolderNode> nodes, IReadOnlyCollection<NodeName> peers) =>
        table.Coverage?.IsMetBy(nodes.Where(node => node.State == HolderState.Present && !peers.Contains(node.Name))
            .Select(node => (node.Name, node.Life))) != true;

    /// <summary>Whether a copy to the peer must bring whole rows, because the peer could not fetch the values of some table itself.</summary>
    internal bool NeedsWholeRows(IDatabaseHandle database, NodeName peer, TableFilter copied) => database.Engine.Catalog.HasSpreadTables
        && Of(database).Any(table => copied.Allows(table.Name) && table.Definition is { IsRouted: false }
            && !(Peers.IsCapable(peer) && Peers.PeersOf(table).Any(sharing => sharing.Peer == peer)));

    /// <summary>Answers a peer. It learns nothing about tables that may not be sent to it.</summary>
    internal async Task<ControlFrame> AnswerAsync(Caller caller, ControlFrame.HolderRequest request, CancellationToken cancellation)
    {
        try
        {
            var question = HolderQuestion.Read(request.Question);
            var database = (Databases ?? throw new OperationError(503, "it is starting")).Require(question.Database, 404);
            var (known, catalog, peer) = (_view.Current, database.Engine.Catalog, new NodeName(caller.Node ?? ""));
            if (caller.Node is not null && known.Plan.Find(peer) is null) throw new OperationError(403, "it does not know this node as a member");
            if (question.Topic == HolderTopic.Write)
            {
                var taking = (Forwarded ?? throw new OperationError(503, "it is starting")).AnswerAsync(database, caller.Node, question.Body, cancellation);
                return new ControlFrame.HolderResponse(request.RequestId, await taking.ConfigureAwait(false));
            }

            if (question.Topic is HolderTopic.Tables or HolderTopic.Reports)
            {
                // A node that keeps the rows would stop trusting them if it heard that the table is routed.
                var shared = Of(database).Where(table => MayRead(table)
                    && !(table.Definition is { IsRouted: true, IsStrict: false } && Peers.Keeps(table, peer))).ToList();
                return new ControlFrame.HolderResponse(request.RequestId, question.Topic == HolderTopic.Tables
                    ? HolderAnswer.Of(shared.Select(table => Describe(table, peer))) : Report(peer, question, shared));
            }

            if (catalog.Find(question.Table) is not { Residency: not null } asked) throw OperationError.NotFound("it does not share the table");
            var spread = Of(database, asked);
            if (question.Topic == HolderTopic.Attached && Peers.Around(spread).FlowOf(peer).IsAny)
            {
                var answering = HubQuestions.AnswerAsync(spread, peer, MayRead(spread), question.Body, cancellation);
                return new ControlFrame.HolderResponse(request.RequestId, await answering.ConfigureAwait(false));
            }

            if (!MayRead(spread)) throw OperationError.NotFound("it does not share the table");
            if (question.Topic == HolderTopic.Joined)
            {
                var (part, sends) = (JoinedPart.Read(question.Body, database.Engine.Dialect), known.LinkWith(peer, LocalDatabase.Of(catalog)).Sends);
                if (!Array.TrueForAll(part.Tables, table => LocalTables.MayPass(catalog, table.Name, sends)))
                    throw OperationError.NotFound("it does not share every table of the join");
                return new ControlFrame.HolderResponse(request.RequestId, await JoinAsync(spread, peer, part, cancellation).ConfigureAwait(false));
            }

            // An older node would fill its partial rows with the values.
            if (asked.IsStrict && question.Topic == HolderTopic.Rows && !Peers.MayRoute(peer)) throw new OperationError(403, "the rule of the table is strict");
            return new ControlFrame.HolderResponse(request.RequestId, await HolderAnswers.AnswerAsync(spread, question, cancellation).ConfigureAwait(false));

            bool MayRead(SpreadTable table) => Peers.Around(table) is var around && (around.FlowOf(peer).Sends || around.HandsOverWith(peer))
                && !(table.Definition?.Declaration is not null && OtherLines.ComeFrom(peer, database.Engine.Counts, database.Now));
        }
        catch (Exception failure)
        {
            // The asker owns the failure: it turns to another holder, or tells its caller why it cannot answer.
            return new ControlFrame.HolderResponse(request.RequestId, default, failure.Message);
        }
    }

    /// <summary>Empty: the peer must join by itself.</summary>
    private async Task<ReadOnlyMemory<byte>> JoinAsync(SpreadTable leader, NodeName peer, JoinedPart part, CancellationToken cancellation)
    {
        try
        {
            return Interlocked.Increment(ref _joins) > MostJoins
                ? default : await OwnShares.AnswerAsync(leader, peer, part, cancellation).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _joins);
        }
    }

    private SpreadTable New(IDatabaseHandle database, TableDefinition table) => new(
        database, table, Peers, _clock, Placement.ReplicatedTo(Settings.ReplicateTo(database.Name)),
        () => _functions.GetValueOrDefault((database.Name, table.Name)) is [.., var newest] ? newest : null)
    {
        Tables = this,
        Routes = Settings.RouteToHolders,
    };

    private ReadOnlyMemory<byte> Report(NodeName peer, HolderQuestion question, List<SpreadTable> tables)
    {
        if (!IsReady) throw new OperationError(503, "it is starting");
        var poll = RoutingPoll.Read(question.Body);
        Peers.Told(peer, question.Database, poll.News);
        return poll.Answer(tables.Select(table => Describe(table, peer)), tables.Select(table => table.Routed.Steering.Report()));
    }

    private SharedTable Describe(SpreadTable table, NodeName peer)
    {
        // A copy from an attached node only adds rows, so a replica goes on counting meanwhile.
        var onlyAdds = table.Definition is { IsRouted: true } && table.Database.Engine.Positions.Copy is { } copy
            && !Peers.RolesOf(table).Central.Contains(copy.Source);
        if (!onlyAdds) HolderAnswers.RefuseWhileCopying(table);
        var lacks = table.Status is { Missing: > 0 } or { Halted: not null }
            || (table.Definition is { IsRouted: false } && table.Status.IsRepairing(table.Share().Map));
        return new(table.Name, Peers.MembersFor(peer, table), table.Life, lacks);
    }

    private IEnumerable<SpreadTable> Of(IDatabaseHandle database) =>
        database.Engine.Catalog.Tables.Values.Where(table => table.Residency is not null).Select(table => Of(database, table));

    private bool Replicates(DatabaseName database, TableDefinition table) => table.Replicate ?? _view.Settings.Databases.Includes(database);

    private sealed class Registration(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}
