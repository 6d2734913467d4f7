using System.Runtime.CompilerServices;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Actors.Membership;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Transactions;

namespace Harper.Actors.Agreement;

/// <summary>The sequences from which this node draws without the leader, and their coordination with other nodes (ADR 71). Any thread may use it.</summary>
internal sealed class LocalSequences(AgreedTables tables, MembershipView view)
{
    public const string Operation = "reserve_sequences";

    private static readonly TimeSpan PeerDeadline = TimeSpan.FromSeconds(3), GatePause = TimeSpan.FromMilliseconds(10);

    private readonly ConditionalWeakTable<IDatabaseHandle, DatabaseSequences> _databases = [];

    public AgreementParts Parts => tables.Parts;

    /// <summary>Has a peer apply a commit and call <see cref="RefillAsync"/>. The simulator replaces it.</summary>
    public Func<NodeName, DatabaseName, Stamp, Task> AskPeer { get => field ?? CallAsync; set; }

    public int NodeCount => view.Current.Plan.Peers.Count + 1;

    public bool IsCutOff => tables.Locks.IsCutOff;

    /// <summary>A single node is its own leader, and so keeps all of PostgreSQL's behaviour.</summary>
    private bool IsAlone => view.Ready.IsCompleted && NodeCount == 1;

    public static OperationError Changed() => new OperationError(412, $"The sequence {WriteCondition.StaleRead}").Unwritten();

    /// <summary>Null if the leader gives out each value.</summary>
    public LocalSequence? Find(IDatabaseHandle database, string id) =>
        database.Engine.Catalog is { HasLocalLocks: true } catalog && !IsAlone ? LocalSequence.AllIn(catalog.Schema).GetValueOrDefault(id) : null;

    /// <summary>The same, once a node that has just started knows its peers, and accepts writes (rule 16).</summary>
    public async ValueTask<LocalSequence?> FindWhenReadyAsync(IDatabaseHandle database, string id, CancellationToken cancellation)
    {
        while (Find(database, id) is { } sequence)
        {
            if (IsReady(database)) return sequence;
            await Parts.Time.PauseAsync(GatePause, cancellation).ConfigureAwait(false);
        }

        return null;
    }

    public NodeSequence Of(IDatabaseHandle database, LocalSequence sequence) => In(database).Of(sequence);

    public async Task SetAsync(IDatabaseHandle database, LocalSequence sequence, SequenceCounter counter, CancellationToken cancellation)
    {
        if (await Of(database, sequence).TrySetAsync(sequence, counter).ConfigureAwait(false)) return;
        await RequireAllNodesAsync(database, "set", sequence.Declared, cancellation).ConfigureAwait(false);
        await ProposeAsync(database, SequenceAllocation.Setting(sequence.Declared, counter, NewRequestId()), cancellation).ConfigureAwait(false);
        await RefillEverywhereAsync(database).ConfigureAwait(false);
        await RequireAllNodesAsync(database, "finish setting", sequence.Declared, cancellation).ConfigureAwait(false);
    }

    public Task RequireAllNodesAsync(IDatabaseHandle database, string verb, SequenceDeclaration sequence, CancellationToken cancellation) =>
        tables.Barrier.RequireAsync(database, $"{verb} sequence \"{sequence.Name}\"", "may have reserved its values", cancellation);

    /// <summary>Afterwards this node has the rows of all others, so that a <c>setval</c> to the greatest key skips theirs too.</summary>
    public Task RequireAllNodesToAttachAsync(IDatabaseHandle database, SequenceDeclaration sequence, CancellationToken cancellation) =>
        tables.Barrier.RequireAsync(database, $"use sequence \"{sequence.Name}\" for an existing column", "may be inserting the same values", cancellation);

    /// <summary>
    /// Whether a committed schema change calls for <see cref="RefillEverywhereAsync"/>. In an active-active database each one does, because
    /// sessions there do not ask the leader for new names.
    /// </summary>
    public bool MustAnnounce(IDatabaseHandle database, DatabaseSchema before) => database.Engine.Catalog is { HasLocalLocks: true } catalog && !IsAlone
        && (catalog.Schema.IsActiveActive || LocalSequence.AllIn(catalog.Schema).Values.Except(LocalSequence.AllIn(before).Values).Any());

    /// <summary>Has the connected nodes catch up and reserve now, so that a partition can follow at once. The others do so by themselves later.</summary>
    public async Task RefillEverywhereAsync(IDatabaseHandle database)
    {
        await ((Task)In(database).TryRefillAsync(default)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var commit = AgreedOrigin.LatestStampIn(database.Engine.Positions.Through);
        await Task.WhenAll(Parts.Others.All.Select(peer => AskPeer(peer, database.Name, commit))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task RefillAsync(IDatabaseHandle database, CancellationToken cancellation) =>
        UsesRanges(database) && IsReady(database) ? In(database).TryRefillAsync(cancellation) : Task.CompletedTask;

    /// <summary>Called every second and after each schema change, but not concurrently for one database.</summary>
    public async Task MaintainAsync(IDatabaseHandle database, CancellationToken cancellation)
    {
        try
        {
            for (DatabaseSchema? seen = null; UsesRanges(database) && IsReady(database) && !ReferenceEquals(seen, database.Engine.Catalog.Schema);)
            {
                seen = database.Engine.Catalog.Schema;
                await In(database).MaintainAsync(cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or OperationError or StoreException or ObjectDisposedException)
        {
            // The database is closing, or has its own alarm for a failed store.
        }
    }

    public IEnumerable<string> Alarms() =>
        Parts.Databases.All.Where(UsesRanges).SelectMany(database => _databases.TryGetValue(database, out var known) ? known.Alarms() : []);

    public RangeOwner OwnerOf(IDatabaseHandle database) => new(view.Settings.Self, database.Engine.Positions.Incarnation);

    public string NewRequestId() => Parts.NewId().ToString("N");

    /// <summary>False on a read-only replica, whose requests no hub would forward.</summary>
    public bool MayWrite(IDatabaseHandle database) => view.Current is var known && known.Plan.Peers.Values.Any(
        peer => AgreedFlows.LinkOf(known, peer, database.Name, database.Engine.Catalog).SessionSends.Allows(HiddenTables.Sequences));

    /// <summary>Comes before a reservation. A node that lags would not learn the outcome in time, and waste a range with each attempt.</summary>
    public Task CatchUpAsync(IDatabaseHandle database, CancellationToken cancellation) => tables.CatchUpAsync(database, cancellation);

    /// <returns>The counter as it was before the write.</returns>
    public async Task<SequenceCounter> ProposeAsync(IDatabaseHandle database, LocalWrite write, CancellationToken cancellation)
    {
        var request = new CommitRequest.Local([write], null) { Bytes = write.Key.Length + write.Value.Values.Length };
        return WriteResult.Of(await tables.ProposeAsync(database, request, cancellation).ConfigureAwait(false)).OrThrow().Drawn!.Value;
    }

    private async Task CallAsync(NodeName peer, DatabaseName database, Stamp commit)
    {
        if (view.Current.Plan.Find(peer) is not { IsFar: true } && Parts.Others.ConnectionWith(peer) is null) return;
        await tables.Barrier.CallAsync(Operation, peer, database, commit, PeerDeadline, default).ConfigureAwait(false);
    }

    private bool UsesRanges(IDatabaseHandle database) => database.Engine.Catalog.HasLocalLocks && !IsAlone;

    private bool IsReady(IDatabaseHandle database) => view.Ready.IsCompleted && database.LocalWrites?.Held is null;

    private DatabaseSequences In(IDatabaseHandle database) => _databases.GetOrAdd(database, static (one, all) => new DatabaseSequences(all, one), this);
}
