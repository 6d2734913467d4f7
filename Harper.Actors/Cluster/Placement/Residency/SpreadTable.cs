using System.Collections.Immutable;
using Harper.Actors.Borders;
using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Time;
using Harper.Core.Values;

namespace Harper.Actors.Residency;

/// <summary>One spread table on this node: what its keeper, its readers and the answers to other nodes have in common. Safe for any thread.</summary>
/// <param name="configured">For records about which neither the table nor a write says anything.</param>
internal sealed class SpreadTable(
    IDatabaseHandle database, TableDefinition first, IHolders holders, IClock clock, Placement configured, Func<ResidencyFunction?> function)
{
    /// <summary>About how many bytes of records are fetched at once.</summary>
    public const long BatchBytes = 2 << 20;

    private static readonly TimeSpan FunctionDeadline = TimeSpan.FromSeconds(10);

    /// <summary>The rows whose values this node is about to give up. It vouches for none of them (rule 31).</summary>
    public volatile IReadOnlySet<RecordKey> Leaving = ImmutableHashSet<RecordKey>.Empty;

    public volatile KeeperStatus Status = new();

    /// <summary>What <see cref="HolderPeers"/> has worked out last.</summary>
    public volatile TablePeers? Peers;

    private TableKeeper? _keeper;
    private bool _wasRouted = first.IsRouted;

    /// <summary>Null: the table is known to no node, as in a simulation.</summary>
    public SpreadTables? Tables { get; init; }

    public BorderScrub Scrub => LazyInitializer.EnsureInitialized(ref field, () => new BorderScrub(this));

    public DisguiseSearch DisguiseSearch => field ?? LazyInitializer.EnsureInitialized(ref field, () => new DisguiseSearch(this));

    public TableKeeper Keeper => LazyInitializer.EnsureInitialized(ref _keeper, () => new TableKeeper(this));

    /// <summary>It is there whether or not the table is routed now, which its definition says.</summary>
    public RoutedTable Routed => field ?? LazyInitializer.EnsureInitialized(ref field, () => new RoutedTable(this));

    /// <inheritdoc cref="ResidencySettings.RouteToHolders"/>
    public bool Routes { get; init; }

    /// <summary>This node leaves the cluster, and gives its share to the others.</summary>
    public bool IsHandedOver => holders.HandsOver(this);

    public IHolders Holders => holders;

    /// <inheritdoc cref="IHolders.RolesOf"/>
    public TableRoles? Roles => holders.RolesOf(this);

    public bool IsAttached => Roles is { IsAttached: true };

    public Attachment Attachment => field ?? LazyInitializer.EnsureInitialized(ref field, () => new Attachment(this));

    public LinkGossip Links => field ?? LazyInitializer.EnsureInitialized(ref field, () => new LinkGossip(this));

    public StreamWaits Waits => field ?? LazyInitializer.EnsureInitialized(ref field, () => new StreamWaits(this));

    public RowBatches Batches => field ?? LazyInitializer.EnsureInitialized(ref field, () => new RowBatches(this));

    public Placement Configured => configured;

    public IDatabaseHandle Database => database;

    public TableName Name => first.Name;

    public NodeName Self => holders.Self;

    public double Now => clock.NowMs;

    /// <summary>Null: the table was dropped.</summary>
    public TableDefinition? Definition => In(database.Engine.Catalog);

    /// <summary>Null: the table is gone.</summary>
    public KeeperNotes? Notes => database.Engine.NotesOf(first);

    public string Life => $"{database.Engine.Positions.Incarnation:N}{first.Incarnation:N}"
        + (Definition?.Routing is { Joined: > 0 and var joined } ? $"{BitConverter.DoubleToUInt64Bits(joined):x}" : "");

    /// <inheritdoc cref="Core.Routing.RoutingReport.Began"/>
    public double Began => (Definition ?? first).Declaration?.Life.Began ?? 0;

    public ResidencyFunction? Function => function();

    /// <summary>Null: not known, because the rows have not been checked since the start, a copy or a new rule.</summary>
    public Coverage? Coverage =>
        Status is { Missing: 0 } status && status.Rule == Definition?.Residency!.Rule.Json && status.MergedChanges == database.Engine.Statistics.MergedChanges ? status.Coverage : null;

    public TableDefinition? In(DatabaseCatalog catalog) => catalog.Find(Name) is { } table && table.Incarnation == first.Incarnation ? table : null;

    public bool IsPeer(NodeName node) => holders.IsPeer(node);

    /// <summary>
    /// Gives a turn to the keeper of routed rows or to that of partial ones. Neither relies on what the other has found. True: more is waiting.
    /// </summary>
    public Task<bool> StepAsync(CancellationToken cancellation)
    {
        Notes?.Replaced.Forget(database.Engine.Counts.Commits, Now);
        var isRouted = Definition is { IsRouted: true };
        if (isRouted != _wasRouted) (_wasRouted, _keeper, Status) = (isRouted, null, new KeeperStatus { Fetched = Status.Fetched, Released = Status.Released });
        return isRouted ? Routed.StepAsync(cancellation) : Keeper.StepAsync(cancellation);
    }

    public Sharing Share()
    {
        if (IsAttached) return Attachment.Sharing;
        var sharing = holders.SharingOf(this);
        return !sharing.Map.Nodes.Any(Leaves) ? sharing
            : sharing with { Map = new HolderMap([.. sharing.Map.Nodes.Select(node => Leaves(node) ? node with { TakesNoShare = true } : node)]) };

        bool Leaves(HolderNode node) => node.Name == Self ? IsHandedOver : Routed.Reports.GetValueOrDefault(node.Name) is { IsLeaving: true };
    }

    public HolderQuestion Question(HolderTopic topic) => new(topic, database.Name, Name);

    /// <summary>Asks a node, which may be this one. Without an answer, it says why there is none.</summary>
    /// <param name="earlier">Hears of the rows that the node has replaced during a search.</param>
    public Task<(T? Answer, string? Failure)> AskAsync<T>(
        NodeName node, HolderQuestion question, Func<ReadOnlyMemory<byte>, T> read, TimeSpan patience, CancellationToken cancellation,
        EarlierRecords? earlier = null)
        where T : class =>
        TryAsync(() => earlier?.AskAsync(node, question, patience, cancellation) ?? SendAsync(node, question, patience, cancellation), read);

    /// <exception cref="OperationError">The node did not answer in time, or refused.</exception>
    public Task<ReadOnlyMemory<byte>> SendAsync(NodeName node, HolderQuestion question, TimeSpan patience, CancellationToken cancellation) =>
        node == Self ? HolderAnswers.AnswerAsync(this, question, cancellation) : HubQuestions.AskAsync(this, node, question, patience, cancellation);

    public static async Task<(T? Answer, string? Failure)> TryAsync<T>(Func<Task<ReadOnlyMemory<byte>>> ask, Func<ReadOnlyMemory<byte>, T> read)
        where T : class
    {
        try
        {
            return (read(await ask().ConfigureAwait(false)), null);
        }
        catch (Exception failure) when (failure is OperationError or InvalidDataException or ValueFormatException)
        {
            return (null, failure.Message);
        }
    }

    /// <summary>The placement that can be told without an application: that of a write, else the table's, else the configured one. Null: none can.</summary>
    public Placement? PlacementOf(TableDefinition table, RecordKey key, Row row, out ulong seed)
    {
        seed = StableHash.Of(key.Span);
        if (PartialRow.IsPinned(row)) return Placement.Everywhere;
        if (Placement.WishedBy(row.Value) is { } wished) return wished;
        var rule = table.Residency!.Rule;
        return !rule.IsOfApplication && rule.TryPlace(key, Counter.Visible(row), out var placement, out seed) ? placement ?? configured : null;
    }

    /// <summary>The holders of a record; null: the values or the function that decide it are not here.</summary>
    public async ValueTask<HolderChoice?> ChooseAsync(TableDefinition table, Sharing sharing, RecordKey key, Row row, CancellationToken cancellation)
    {
        if (sharing.Obstacle is not null || sharing.KeepsAll) return new HolderChoice(sharing.Map.Counted);
        if (PlacementOf(table, key, row, out var seed) is { } placement) return sharing.Map.Choose(placement, seed);
        if (!table.Residency!.Rule.IsOfApplication || Function is not { } rule || !(rule.ByKey || PartialRow.IsWhole(row.Value))) return null;
        new VisibleRecords(0).TrySee(table, key, row, out var record);
        try
        {
            var placed = await rule.Place(record, cancellation).AsTask().WaitAsync(FunctionDeadline, cancellation).ConfigureAwait(false);
            return sharing.Map.Choose(placed ?? Placement.Everywhere, seed);
        }
        catch (Exception failure) when (failure is not (OperationCanceledException or TimeoutException))
        {
            return new HolderChoice(sharing.Map.Counted, $"The application's rule failed for some records, so they stay on every node: {failure.Message}");
        }
    }

    public override string ToString() => $"{database.Name}.{Name}";
}
