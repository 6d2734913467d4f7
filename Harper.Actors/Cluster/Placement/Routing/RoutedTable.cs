using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Actors.Routing.Keeping;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Values;

namespace Harper.Actors.Routing;

/// <summary>What the writers, the readers and the keeper of a routed table have in common on one node. Safe for any thread.</summary>
internal sealed class RoutedTable
{
    private static readonly ImmutableDictionary<NodeName, double> Nothing = ImmutableDictionary<NodeName, double>.Empty;

    private ImmutableDictionary<NodeName, RoutingReport> _reports = ImmutableDictionary<NodeName, RoutingReport>.Empty;

    /// <summary>The peers whose last report was of deliveries to replicas that this node counted as lost at that time.</summary>
    private ImmutableHashSet<NodeName> _deliveredElsewhere = [];

    private volatile TableRouting? _walked;
    private volatile Layout? _last;
    private volatile bool _isBehind;
    private long _drops;
    private int _dropping;
    private double _droppedAt = double.NegativeInfinity;

    public RoutedTable(SpreadTable table)
    {
        (Table, Steering, Deliveries, Reunion) = (table, new RoutedSteering(this), new Deliveries(this), new Reunion(this, table));
        Witness = new RunWitness(this);
        FilesTo = table.Database.Engine.Positions.SetBackAt ?? table.Now;
    }

    /// <summary>No row of the files with which this node has started, or from which it was restored, is later than this.</summary>
    public double FilesTo { get; }

    public SpreadTable Table { get; }

    public RoutedSteering Steering { get; }

    public Deliveries Deliveries { get; }

    public Reunion Reunion { get; }

    public RunWitness Witness { get; }

    public RoutedKeeper Keeper => LazyInitializer.EnsureInitialized(ref field, () => new RoutedKeeper(this));

    public NodeName Self => Table.Self;

    /// <summary>Null: the table is not routed, or was dropped.</summary>
    public TableRouting? Routing => Table.Definition?.Routing;

    /// <summary>The stored layout. Work that is under way when the table stops being routed goes on under the last one.</summary>
    public Layout Layout =>
        Routing is { } routing ? _last = routing.Layout : _last ?? new Layout(ResidencyRule.Unset, 0, [new LayoutNode(Self, null, Table.Life)]);

    /// <inheritdoc cref="TableRouting.Relied"/>
    public ImmutableArray<Layout> Relied => Routing?.Relied ?? [];

    /// <summary>Each holder has its whole share under the stored layout.</summary>
    public bool IsProven => Steering.Proves(Routing);

    /// <summary>The last word of each peer, also of those that are away.</summary>
    public ImmutableDictionary<NodeName, RoutingReport> Reports => Volatile.Read(ref _reports);

    /// <summary>All nodes that may have rows, with this one and those that are lost.</summary>
    public ImmutableArray<NodeName> Members => Steering.Seen.Members;

    /// <summary>The id of the layout under which the keeper has handed over all that belongs elsewhere; 0 again after each change of layout or mode.</summary>
    public ulong Walked
    {
        get => Routing is { } routing && HasWalked(routing) ? routing.Layout.Id : 0;
        set => NoteWalked(Routing is { } routing && routing.Layout.Id == value ? routing : null);
    }

    /// <inheritdoc cref="RoutingReport.PlacedTo"/>
    public double PlacedTo { get => Math.Min(Volatile.Read(ref field), Table.Attachment.PlacedBehind); set => Volatile.Write(ref field, value); }

    /// <inheritdoc cref="RoutingReport.Delivered"/>
    public ImmutableDictionary<NodeName, double> Delivered => Deliveries.ToAll();

    /// <inheritdoc cref="RoutingReport.IsBehind"/>
    public bool IsBehind { get => _isBehind || Witness.IsSetBack || Deliveries.IsBehind; set => _isBehind = value; }

    /// <inheritdoc cref="RoutedHeader.Drops"/>
    public long Drops => Interlocked.Read(ref _drops);

    /// <summary>Why no record may be called absent: a node of the cluster has the last copies of some, and no longer shares the table.</summary>
    public OperationError? Parted =>
        Routing?.Loss is { } loss && RoutingSteps.LeftIn(loss).Where(Table.IsPeer).Except(Members).ToList() is [_, ..] nodes
            ? new(502, $"Some records of {Table} lie only on {string.Join(", ", nodes)}, with which the table no longer replicates both ways: "
                + "let it do so again, or send 'set_residency' to go on without them")
            : null;

    /// <summary>Covers all that a reader has seen here so far. A sum brings it to the session in place of the stamps of its rows.</summary>
    public ImmutableDictionary<NodeName, double> Shown => Table.Database.Engine.Readable.Through;

    public bool IsPresent(NodeName node) => node == Self || Steering.Seen.Present.Contains(node);

    /// <summary>A member that this node has not heard yet may count itself among the replicas, and send each node only its share. Null: it is none.</summary>
    public HolderState? StateOfUnheard(NodeName node) => Layout.Names(node) || Reports.ContainsKey(node) || !Table.Holders.MayRoute(node) ? null
        : Table.Share().Map.Nodes.FirstOrDefault(member => member.Name == node && !member.TakesNoShare)?.State;

    /// <summary>
    /// Whether an origin has said that every holder has its changes up to a version. One that counts this node as lost has delivered them to other replicas
    /// than this node would ask. So has one whose replicas this node counts as lost, unless it has taken over their rows since that report.
    /// </summary>
    public bool HasDelivered(NodeName origin, double version) =>
        Reports.GetValueOrDefault(origin) is { Walked: true } report && report.Delivered.Values.All(delivered => delivered >= version)
        && report.Routing?.Layout.Lost.Any(node => node.Name == Self) != true
        && !(Volatile.Read(ref _deliveredElsewhere).Contains(origin) && DependsOnLostReplicas(report));

    public bool HasWalked(TableRouting routing) => _walked is { } walked && (walked.Layout.Id, walked.Since) == (routing.Layout.Id, routing.Since);

    /// <param name="under">The routing with which the walk began; null: the table must be walked again.</param>
    public void NoteWalked(TableRouting? under)
    {
        if (Interlocked.Exchange(ref _walked, under) != under) Changed();
    }

    /// <summary>Lets the peers hear of this node's state at once, and gives the keeper a turn.</summary>
    public void Changed() => Table.Holders.Wake();

    /// <param name="report">Null: the peer no longer shares the table.</param>
    public void Hear(NodeName peer, RoutingReport? report)
    {
        foreach (var (attribute, disguises) in report?.Disguised ?? Disguises.None) Table.Notes?.Disguised.Add(attribute, disguises);
        if (report?.Runs is { } runs) Witness.Hear(runs);
        var isElsewhere = report is not null && DependsOnLostReplicas(report);
        ImmutableInterlocked.Update(ref _deliveredElsewhere, peers => isElsewhere ? peers.Add(peer) : peers.Remove(peer));
        ImmutableInterlocked.Update(ref _reports, reports => report is null ? reports.Remove(peer) : reports.SetItem(peer, report));
    }

    /// <summary>Stands around each commit that drops rows, so that a reader who may have missed them on their way asks again.</summary>
    public IDisposable Dropping()
    {
        Interlocked.Increment(ref _dropping);
        Interlocked.Increment(ref _drops);
        return new Drop(this);
    }

    public RoutedHeader Header()
    {
        var routing = Routing;
        return new RoutedHeader(Self, Table.Life, routing?.Layout.Id ?? 0, Steering.Proves(routing), IsBehind, routing?.Relied ?? [])
        {
            Drops = Drops,
            IsReturning = Reunion.IsPending || Steering.MissesWriter,
            QuietMs = Volatile.Read(ref _dropping) > 0 ? 0 : Table.Now - Volatile.Read(ref _droppedAt),
        };
    }

    /// <summary>Asks a node, which may be this one. Without an answer, it says why there is none.</summary>
    /// <param name="under">The layout that the question names; null: the stored one.</param>
    /// <param name="earlier">Hears of the rows that the node has replaced during a search.</param>
    public async Task<(RoutedAnswer? Answer, string? Failure)> AskAsync(
        NodeName node, byte topic, ReadOnlyMemory<byte> body, TimeSpan patience, CancellationToken cancellation,
        ImmutableDictionary<NodeName, double>? atLeast = null, Layout? under = null, EarlierRecords? earlier = null)
    {
        var (layout, wasApart) = (under ?? Layout, Reunion.Awaits(node));
        var question = new RoutedQuestion(topic, Self, layout.Id, atLeast ?? Nothing, body);
        try
        {
            if (node == Self && earlier is null) return (await RoutedAnswers.AnswerAsync(this, question, cancellation).ConfigureAwait(false), null);
            var sent = Table.Question(HolderTopic.Routed) with { Body = question.Write() };
            var asking = earlier?.AskAsync(node, sent, patience, cancellation) ?? Table.SendAsync(node, sent, patience, cancellation);
            var answer = RoutedAnswer.Read(await asking.ConfigureAwait(false), node, layout);
            return (wasApart ? answer with { Header = answer.Header with { IsReturning = true } } : answer, null);
        }
        catch (Exception failure) when (failure is OperationError or InvalidDataException or ValueFormatException)
        {
            return (null, failure.Message);
        }
    }

    /// <summary>Does a bounded piece of the keeper's work. True: more is waiting.</summary>
    public Task<bool> StepAsync(CancellationToken cancellation) => Keeper.StepAsync(cancellation);

    private bool DependsOnLostReplicas(RoutingReport report) => Routing?.Layout.Lost is [_, ..] lost
        && report.Routing?.Layout.IsCoveredBy(node => !lost.Any(each => each.Name == node.Name)) == false;

    private sealed class Drop(RoutedTable table) : IDisposable
    {
        public void Dispose()
        {
            Volatile.Write(ref table._droppedAt, table.Table.Now);
            Interlocked.Increment(ref table._drops);
            Interlocked.Decrement(ref table._dropping);
        }
    }
}
