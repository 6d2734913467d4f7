using Harper.Actors.Callers;
using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Actors.Residency;

/// <summary>
/// A view in which the records of spread tables are whole. This node's snapshot says which records exist, and other nodes lend the values that it lacks. The
/// members of <see cref="IReadView"/> wait for them on the caller's thread, unless they run in a step of <see cref="LentRecords"/>. Of a routed table the
/// snapshot has only a share, so <see cref="RoutedView"/> reads its records.
/// </summary>
/// <param name="tables">Null: partial records are left out (R-SHD-07).</param>
/// <param name="shared">What the views of one session have fetched; null: this view keeps its own.</param>
internal sealed class SpreadView(IReadView local, IDatabaseHandle database, SpreadTables? tables, LentRecords? shared = null) : IReadView, IMergingView
{
    /// <summary>How many records are fetched from their holders at a time.</summary>
    public const int PageRecords = 256;

    private readonly Dictionary<int, VisibleRecords> _visible = [];
    private Dictionary<int, RoutedView>? _routed;

    public IReadView Local => local;

    /// <summary>Null: the request has no session.</summary>
    public SessionReads? Session { get; init; }

    /// <summary>Learns when the records expire that come from other nodes.</summary>
    public ExpiryWatch? Expiries { get; init; }

    /// <summary>Single rows of routed tables come from their replicas too.</summary>
    public bool AsksForRows { get; init; }

    public LentRecords Lent { get; } = shared ?? new();

    public DatabaseCatalog Catalog => local.Catalog;

    public double Now => local.Now;

    public bool HasBlobs => local.HasBlobs;

    /// <summary>Scans leave the records partial that do not pass it. They still return them, so that the reader meets the end of its range and its deadline.</summary>
    public Sieve? Sieve { get; private init; }

    /// <summary>Wraps the scans of a search's own cursor, which outlive a step that is broken off. Null: scans begin anew with their step.</summary>
    private Func<IRecordCursor, IRecordCursor>? OwnScans { get; init; }

    private (SearchPlan Plan, SearchQuery? Query)? Search { get; init; }

    public bool AsksOthers => tables is not null;

    /// <summary>Shared by the scans of this view's search; null: none has needed it.</summary>
    public MovedRecords? Moved { get; private set; }

    /// <summary>The view for the cursor of one search, whose condition the holders test if they can. It shares this view's snapshot, and is not disposed.</summary>
    public SpreadView For(SearchPlan plan, SearchQuery? query = null, Func<IRecordCursor, IRecordCursor>? scans = null) => new(local, database, tables, Lent)
    {
        Session = Session,
        Expiries = Expiries,
        Search = (plan, query),
        OwnScans = scans ?? (static records => records),
        Sieve = tables is not null && plan is { Table: { Residency: not null, IsRouted: false }, Path: AccessPath.KeyScan or AccessPath.IndexScan or AccessPath.Merged,
        Filter: { } filter } ? Sieve.Of(filter) : null,
    };

    /// <summary>For a read that cannot be broken off, as that of a copy: it waits for holders on a thread that is not the pool's.</summary>
    public static Task<T> OnOwnThreadAsync<T>(Func<T> read, CancellationToken cancellation) =>
        Task.Factory.StartNew(read, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>The same, but on the caller's thread if all records of the database lie here.</summary>
    public static ValueTask<T> ReadWholeAsync<T>(IDatabaseHandle database, Func<T> read, CancellationToken cancellation) =>
        database.Engine.Catalog.HasSpreadTables ? new(OnOwnThreadAsync(read, cancellation)) : new(read());

    /// <summary>Null: the table is not routed, or only the records that are here are read.</summary>
    public RoutedView? Routed(TableDefinition table)
    {
        if (tables is null || !IsRouted(table)) return null;
        if ((_routed ??= []).TryGetValue(table.Id, out var routed)) return routed;
        var reader = new RoutedReader(tables.Of(database, table).Routed, Stored(table), Now) { Session = Session, Watch = Expiries };
        var search = Search?.Plan.Table.Id == table.Id ? Search : null;
        return _routed[table.Id] = new RoutedView(this, reader, search?.Plan, search?.Query);
    }

    /// <summary>Begins a scan of a spread table. Null: no record can move within the search.</summary>
    /// <param name="walk">Null: the scan goes by the keys.</param>
    public MovedRecords? MovedIn(TableDefinition table, IndexWalk? walk)
    {
        if (tables is null) return null;
        var plan = Search?.Plan.Table.Id == table.Id ? Search.Value.Plan : null;
        var spread = tables.Of(database, table);
        if (plan is null) return walk is null ? null : Watching(EarlierRecords.Of(spread, table, walk, filter: null, Now))?.Begin(walk);
        Moved ??= Watching(plan.Path switch
        {
            AccessPath.Ordered ordered => EarlierRecords.Of(spread, table, [ordered.Attribute.Name], plan.Filter, Now),
            AccessPath.Union union when new SearchCondition.Or([.. union.Branches.Select(branch => branch.Condition)]) is var any =>
                EarlierRecords.Of(spread, table, any.Attributes, plan.Filter is { } filter ? new SearchCondition.And([any, filter]) : any, Now),
            _ => walk is null ? null : EarlierRecords.Of(spread, table, walk, plan.Filter, Now),
        });
        return walk is null ? Moved : Moved?.Begin(walk);

        MovedRecords? Watching(EarlierRecords? earlier) => earlier is null ? null : new MovedRecords(earlier, plan);
    }

    /// <inheritdoc cref="ReplicaKinds"/>
    public Task<KindVerdict[]> CheckAsync(TableDefinition table, List<KindCheck> checks, CancellationToken cancellation) => Routed(table) is { } routed
        ? ReplicaKinds.AskAsync(routed.Reader, checks, cancellation) : ReplicaKinds.AskAsync(tables!.Of(database, table), checks, cancellation);

    /// <inheritdoc cref="LentRecords.Wait"/>
    public void Wait(Func<CancellationToken, Task> fetch)
    {
        if (Lent.Wait(fetch)) tables?.NoteBlockedRead();
    }

    /// <exception cref="OperationError">502: no node that answers has the record whole.</exception>
    public async ValueTask<VisibleRecord?> FindAsync(TableDefinition table, KeyName name, CancellationToken cancellation)
    {
        if (Routed(table) is { } routed) return await routed.FindAsync(name, cancellation).ConfigureAwait(false);
        if (!local.TryRead(table, name, out var record) || IsPassing(table, record.Key)) return null;
        return IsWhole(table, record) ? record : await FetchAsync(table, record.Key, cancellation).ConfigureAwait(false);
    }

    public bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record)
    {
        if (Routed(table) is { } routed) return routed.TryRead(key, out record);
        if (!local.TryRead(table, key, out record) || IsPassing(table, key)) return false;
        if (IsWhole(table, record)) return true;
        if (!Lent.TryFind(table, key, out var fetched))
        {
            var lacking = new RecordKey(key.Span.ToArray());
            if (Lent.Noted is { } noted) noted.Add(lacking);
            else Wait(async cancellation => Lent.Keep(table, lacking, fetched = await FetchAsync(table, lacking, cancellation).ConfigureAwait(false)));
        }

        record = fetched.GetValueOrDefault();
        return fetched is not null;
    }

    /// <summary>The row as this node has it, for its stamps, unless <see cref="AsksForRows"/>.</summary>
    public Row? ReadRow(TableDefinition table, RecordKey key)
    {
        if (!AsksForRows || Routed(table) is not { } routed) return local.ReadRow(table, key);
        Row? row = null;
        Wait(async cancellation => row = (await routed.Reader.FindAsync([key], local, cancellation).ConfigureAwait(false))[0]);
        if (row is not null) Lent.Keep(table, key, routed.Reader.See(key, row));
        return row;
    }

    /// <summary>The log after a position with all changes of routed tables, for a reader on a thread of its own.</summary>
    /// <exception cref="OperationError">The replicas do not answer.</exception>
    public Core.TransactionLog.LogStretch ReadLog(ReplicaLog replicas, Core.Sessions.SendPlan plan, double after, int maxBytes)
    {
        for (var stretch = database.ReadLog(after, maxBytes); ;)
        {
            var completed = replicas.Complete(stretch, after, database.Engine.Catalog, plan);
            if (completed is null) Wait(_ => replicas.Pending ?? throw new OperationError(502, "The replicas do not answer"));
            else if (!completed.Transactions.IsEmpty || stretch.Transactions.IsEmpty) return completed;
        }
    }

    public IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false) => Stored(table).Residency is null
        ? Own(local.Scan(table, after, descending))
        : Scan(table, new(table.Incarnation, null, Copy(after?.Bytes), null, default, descending),
            () => Routed(table)?.Scan(after, descending) ?? Over(table, local.Scan(table, after, descending), Sieve, MovedIn(table, walk: null)));

    /// <summary>Other readers may share the scan of a spread table, so the deadline of one must not end it.</summary>
    public IRecordCursor Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? watch) =>
        Stored(table).Residency is null ? Own(local.Scan(table, after, descending, watch)) : Scan(table, after, descending);

    public IRowCursor ScanRows(TableDefinition table, RecordKey? after = null)
    {
        var rows = local.ScanRows(table, after);
        return table.Residency is null ? rows : new SpreadCursor(this, table, Keys(() => rows.MoveNext() ? rows.Key : null), rows) { IsForCopy = true };
    }

    public IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false)
    {
        if (Stored(table).Residency is null) return Own(local.ScanIndex(table, attribute, range, descending));
        var name = new LentScan.Name(table.Incarnation, attribute.Name, Copy(range.From), Copy(range.To), (range.FromInclusive, range.ToInclusive), descending);

        // Other readers may share the scan, so it leaves out nothing that only this one knows.
        var walk = new IndexWalk(attribute.Name, new IndexRange(name.From?.Bytes, range.FromInclusive, name.To?.Bytes, range.ToInclusive), descending);
        return Scan(table, name, () => Routed(table) is { } routed ? routed.Scan(walk) : tables is null
            ? Over(table, local.ScanIndex(table, attribute, walk.Range, descending)) : Merged(table, walk));
    }

    public IRecordCursor Open(TableDefinition table, MergedScan scan) => Own(Routed(table)?.Scan(scan.Walk) ?? Merged(table, scan.Walk));

    /// <summary>The entries of a spread table are those of this node's records alone, so they serve only for estimates.</summary>
    public TableStore? StoreOf(TableDefinition table) => local.StoreOf(table);

    public TableStore[] LayersOf(TableDefinition table) => local.LayersOf(table);

    public long Count(TableDefinition table, bool exact) => Routed(table)?.Count(exact) ?? local.Count(table, exact);

    public HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes) => local.ReadHeld(after, maxBytes);

    public IEnumerable<BlobPiece> ReadBlobs(Stamp stamp) => local.ReadBlobs(stamp);

    public ReadOnlyMemory<byte> ReadProperties(TableDefinition table, in VisibleRecord record) => local.ReadProperties(table, record);

    public BlobPart? ReadBlob(string file, long offset) => local.ReadBlob(file, offset);

    public (Core.Vectors.TableVectors Indexes, long Commit)? VectorsOf(TableDefinition table) => local.VectorsOf(table);

    public void Dispose()
    {
        Lent.Clear();
        local.Dispose();
    }

    /// <summary>The records that a cursor of the snapshot gives, whole.</summary>
    public SpreadCursor Over(TableDefinition table, IRecordCursor records, Sieve? sieve = null, MovedRecords? moved = null) =>
        new(this, table, Keys(() => records.MoveNext() ? records.Current.Key : null), records) { Sieve = sieve, Moved = moved };

    /// <summary>Null: the table is not spread, so its records need not be read in batches.</summary>
    public IFetchingCursor? Fetching(TableDefinition table, List<KeyName> names) => table.Residency is null ? null : Over(table, names);

    /// <summary>The named records that exist, in the order of their names.</summary>
    public IFetchingCursor Over(TableDefinition table, List<KeyName> names)
    {
        if (Routed(table) is { } routed) return routed.Over(names);
        var keys = names.Select(RecordKey? (name) => local.TryRead(table, name, out var record) && !IsPassing(table, record.Key) ? record.Key : null)
            .Where(key => key is not null).GetEnumerator();
        return new SpreadCursor(this, table, Keys(() => keys.MoveNext() ? keys.Current : null), keys);
    }

    /// <summary>The records under these keys, of which all are needed.</summary>
    public IFetchingCursor Over(TableDefinition table, IEnumerable<RecordKey> wanted)
    {
        if (Routed(table) is { } routed) return routed.Over([.. wanted]);
        var keys = wanted.GetEnumerator();
        return new SpreadCursor(this, table, Keys(() => keys.MoveNext() ? keys.Current : null), keys) { Batch = HolderQuestion.MaxKeys };
    }

    /// <param name="sieve">Holders test the records with it first; null: all are fetched.</param>
    /// <returns>The error for the loans that stay open.</returns>
    public async Task<OperationError?> BorrowAsync(TableDefinition table, List<RowLoan> loans, Sieve? sieve, CancellationToken cancellation)
    {
        foreach (var loan in loans.Where(loan => loan.IsOpen && (tables is null || !loan.Own.IsSeen(Now)))) loan.Seen = null;
        if (!loans.Exists(loan => loan.IsOpen)) return null;
        var borrowing = new RowBorrowing(tables!.Of(database, table), table);
        if (!await borrowing.ForReaderAsync(loans, sieve, tables.Referred, cancellation).ConfigureAwait(false)) Lent.NoteSilence(borrowing.Failure);
        return loans.Exists(loan => loan.IsOpen) ? borrowing.Failure : null;
    }

    public VisibleRecord? See(TableDefinition table, RowLoan loan)
    {
        if (!_visible.TryGetValue(table.Id, out var visible)) _visible[table.Id] = visible = new VisibleRecords(Now);
        return loan.Seen is { } row && visible.TrySee(table, loan.Key, row, out var record) ? record : null;
    }

    private static bool IsWhole(TableDefinition table, in VisibleRecord record) => table.Residency is null || PartialRow.IsWhole(record.Record);

    private static RecordKey? Copy(ReadOnlyMemory<byte>? bytes) => bytes is { } given ? new RecordKey(given.ToArray()) : null;

    /// <summary>A caller may have an older definition than the snapshot, whose rows may have gone since.</summary>
    private TableDefinition Stored(TableDefinition table) => Catalog.Find(table.Name) is { } stored && stored.Id == table.Id ? stored : table;

    private bool IsRouted(TableDefinition table) => Catalog.HasRoutedTables && Stored(table).IsRouted;

    private bool IsPassing(TableDefinition table, RecordKey key) => IsRouted(table) && local.ReadRow(table, key) is { IsPassing: true };

    /// <summary>The indexes of all nodes, for a table that is not routed.</summary>
    private SpreadCursor Merged(TableDefinition table, IndexWalk walk)
    {
        var moved = MovedIn(table, walk);
        var index = new SpreadIndex(this, tables!.Of(database, table), table, walk, moved?.Earlier);
        return new SpreadCursor(this, table, index.NextAsync, null, walk) { Sieve = Sieve, Moved = moved };
    }

    private IRecordCursor Own(IRecordCursor records) => OwnScans?.Invoke(records) ?? records;

    private IRecordCursor Scan(TableDefinition table, LentScan.Name name, Func<IFetchingCursor> open) =>
        OwnScans is null ? Lent.Scan(table, name, open) : Own(open());

    private static SpreadCursor.Places Keys(Func<RecordKey?> next) => (most, _) =>
    {
        var places = new List<IndexPlace>();
        while (places.Count < most && next() is { } key) places.Add(new IndexPlace(default, new RecordKey(key.Span.ToArray())));
        return Task.FromResult((places, places.Count < most));
    };

    private async Task<VisibleRecord?> FetchAsync(TableDefinition table, RecordKey key, CancellationToken cancellation)
    {
        var loan = new RowLoan(key, local.ReadRow(table, key)!);
        return await BorrowAsync(table, [loan], null, cancellation).ConfigureAwait(false) is { } failure ? throw failure : See(table, loan);
    }
}
