using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>A table as the committer holds it. Any thread may read its shapes and its definition; only the committer may use the rest.</summary>
internal sealed class TableState(StoredTable stored, OriginTable origins)
{
    private const int MaxPlans = 4096;

    /// <summary>A table that has grown by fewer rows since the start is not worth the 32 kB of <see cref="RecentKeys"/>.</summary>
    private const int BusyRows = 1000;

    /// <summary>The lowest first byte of a text key. Null, booleans and numbers come before texts.</summary>
    public const byte FirstOfText = 0x1B;

    private readonly Dictionary<Shape, ShapePlan> _plans = [];
    private Shape? _lastShape;
    private ShapePlan? _lastPlan;
    private ExpiryRule? _expiry;
    private DirtyTables? _dirtyTables;
    private (StoredTable Stored, FormerValues? Former, ImmutableArray<IndexBuild> Builds, TableDefinition Definition) _forReaders;

    // The greatest key, or that of a deleted row: no stored row has a greater one.
    private byte[] _greatest = [];
    private int _greatestLength;
    private bool _greatestKnown;
    private RecentKeys? _recent;
    private long _appended;

    // Whether the table has, or had, keys that are no texts; null: not looked up yet.
    private bool? _holdsNumbers;

    public int Id { get; } = stored.Definition.Id;

    public TableName Name => Definition.Name;

    /// <summary>Its rows declare the other tables.</summary>
    public bool IsSchema { get; } = stored.Definition.Name == HiddenTables.Schema;

    /// <summary>Of a declared table: no row has changed after this version.</summary>
    public double DecidedTo { get; set; }

    /// <summary>When it took the name of a dropped table; 0: never, or before this node's start.</summary>
    public double MadeAgainAt { get; init; }

    public StoredTable Stored { get; private set; } = stored;

    public TableDefinition Definition => Stored.Definition;

    public RowRules Rules { get; private set; } = RowRules.Of(stored.Definition);

    public ImmutableArray<WriteGuard> Guards { get; private set; } = WriteGuard.Of(stored.Definition);

    public bool IsDropped => Stored.DroppedAt is not null;

    /// <summary>The shapes as rows and the log were written with them.</summary>
    public ShapeTable StoredShapes { get; } = new(origins);

    /// <summary>What the writer reads rows with.</summary>
    public IRowDictionary Shapes => Renaming is { } renaming ? new RenamedShapes(StoredShapes, renaming) : StoredShapes;

    /// <summary>Null: its attributes have no former names.</summary>
    public Renaming? Renaming { get; private set; } = FormerNames.RenamingOf(stored.Definition);

    /// <summary>Records that exist, expired ones included until they are evicted.</summary>
    public long Rows { get; set; }

    public bool RowsMoved { get; set; }

    /// <summary>The indexes of <see cref="Definition"/> that writes maintain, and that queries do not use yet.</summary>
    public ImmutableArray<IndexBuild> Builds { get; set; } = [];

    /// <summary>These hear of every written key; null: none is running.</summary>
    public List<UniqueValidation>? Validations { get; set; }

    /// <summary>No stored row has a later version.</summary>
    public double WrittenTo { get; set; }

    public Reading.TableSurveys Surveys { get; } = new();

    public SurveyKeeping Surveying => field ??= new SurveyKeeping(this);

    /// <summary>Null: the table is one of the system, whose values the node itself writes.</summary>
    public FormerValueWatch? FormerValues { get; private set; }

    public Routing.KeeperNotes Keeping => LazyInitializer.EnsureInitialized(ref field, static () => new Routing.KeeperNotes());

    /// <summary>Any thread may use these.</summary>
    public Reading.KeptColumns Columns { get; } = new();

    /// <summary>Null: no join has needed one. Any thread may set this.</summary>
    public Reading.TableSample? Sample { get; set; }

    /// <summary>How many rows were written since the start. Any thread may read this.</summary>
    public long Changes { get; private set; }

    /// <summary>The size of the values that were deleted since the start. Any thread may read this.</summary>
    public long DeletedBytes { get; set; }

    /// <summary>What <see cref="DeletedBytes"/> was when the table was last compacted. The writer does not use it.</summary>
    public long ReclaimedBytes { get; set; }

    /// <summary>The number of the last commit that wrote a row, from before any view shows it. Any thread may read this.</summary>
    public long ChangedIn { get; set; }

    /// <summary>Stored behind the number of rows, which nearly every batch with a generated key writes anyway.</summary>
    public KeyMarks KeyMarks { get; } = new();

    /// <summary>Null: the table has none. Any thread may read this.</summary>
    public Vectors.TableVectors? VectorIndexes { get; private set; } = stored.DroppedAt is null ? Vectors.TableVectors.Of(stored.Definition) : null;

    public ExpiryRule Expiry => _expiry ??= ExpiryRule.Of(Definition);

    public LogTable InLog => LogTable.Of(Definition, StoredShapes);

    /// <summary>Whether any row has <see cref="KeptProperties"/>, or had them since the start; null: not looked up yet.</summary>
    public bool? HasProperties { get; set; }

    /// <summary>Whether any row has an entry in <see cref="SumDates"/>, or had one since the start. Any thread may read this.</summary>
    public bool HasSumDates { get; set; }

    /// <summary>Since when <see cref="ScrubStep.Traces"/> waits. Contents that come later are of other tables. Null: it does not wait.</summary>
    public double? TracesAskedAt { get; set; }

    /// <summary>A row with a time of expiry was written since the start. Any thread may read this.</summary>
    public bool GotTimes { get; set; }

    /// <summary>The table was once found without any row that expires. Any thread may set this.</summary>
    public bool HadNoTimes { get; set; }

    /// <summary>Must come before the first change of the definition.</summary>
    public TableState WatchedIn(DatabaseState database)
    {
        FormerValues = database.Name.IsSystem ? null : new FormerValueWatch(this);
        _dirtyTables = database.DirtyTables;
        StoredShapes.OnAdded = Surveys.OnNews = MarkDirty;
        MarkDirty();
        return this;
    }

    /// <summary>Lets the next commit store its shapes, surveys and former values. Any thread may call this.</summary>
    public void MarkDirty() => _dirtyTables?.Add(this);

    /// <summary>
    /// True when no row can have the key: it comes after all keys of the table, or shortly before the greatest and is new. This saves most inserts a look-up.
    /// </summary>
    public bool HasNoneAt(RecordKey key, IOrderedStore store)
    {
        if (!_greatestKnown) FindGreatest(store);
        if (IsAboveAll(key)) return true;
        if (Threshold.BusyTable.IsReached(_appended, BusyRows)) _recent ??= new RecentKeys(Greatest);
        return _recent?.Excludes(key) == true;
    }

    /// <summary>The definition in the catalog. It stays the same object while other tables change, and so do the caches that are keyed by it.</summary>
    public TableDefinition ForReaders()
    {
        var former = FormerValues?.Shown;
        if (!ReferenceEquals(_forReaders.Stored, Stored) || !ReferenceEquals(_forReaders.Former, former) || _forReaders.Builds != Builds)
        {
            var definition = DynamicAttributes.ForReaders(Stored);
            if (former?.IsSame(definition.Former) == false) definition = definition with { Former = former };
            _forReaders = (Stored, former, Builds, definition.Hiding(Builds));
        }

        return _forReaders.Definition;
    }

    public bool IsBuilding(AttributeDefinition attribute) => !Builds.IsEmpty && Builds.Any(build => build.IsOf(attribute) && !build.IsComplete);

    /// <summary>Notes that a batch stores or deletes a row under this key.</summary>
    public void Touches(RecordKey key)
    {
        Changes++;
        if (Validations is { } validations) NoteWritten(validations, key);
        if (key.Span[0] < FirstOfText) _holdsNumbers = true;
        if (!_greatestKnown) return;
        if (IsAboveAll(key))
        {
            if (_greatest.Length < key.Length) _greatest = new byte[key.Length * 2];
            key.Span.CopyTo(_greatest);
            _greatestLength = key.Length;
            _appended++;
        }

        _recent?.Add(key, Greatest);
    }

    /// <summary>
    /// Whether the table can have a key of this kind. Nearly every table has keys of one kind only, so that a search for another form of a key can be skipped.
    /// </summary>
    public bool MayHoldKindOf(RecordKey key, IOrderedStore store)
    {
        if (key.Span[0] >= FirstOfText) return !HasNoneAt(key, store);
        if (_holdsNumbers is null)
        {
            using var cursor = store.Cursor(Family.Rows);
            var prefix = StoreKeys.Table(Id);
            cursor.SeekPrefix(prefix);
            _holdsNumbers = cursor.Valid && cursor.Key.StartsWith(prefix) && cursor.Key[StoreKeys.TablePrefix] < FirstOfText;
        }

        return _holdsNumbers.Value;
    }

    public bool MayHoldTexts(IOrderedStore store)
    {
        if (!_greatestKnown) FindGreatest(store);
        return _greatestLength > 0 && _greatest[0] >= FirstOfText;
    }

    private ReadOnlySpan<byte> Greatest => _greatest.AsSpan(0, _greatestLength);

    private void NoteWritten(List<UniqueValidation> validations, RecordKey key)
    {
        validations.RemoveAll(static validation => validation.IsDisposed);
        foreach (var validation in validations) validation.Written.Add(new RecordKey(key.Span.ToArray()));
        if (validations.Count == 0) Validations = null;
    }

    private bool IsAboveAll(RecordKey key) => _greatestLength < 0 || key.Span.SequenceCompareTo(Greatest) > 0;

    private void FindGreatest(IOrderedStore store)
    {
        using var cursor = store.Cursor(Family.Rows);
        var prefix = StoreKeys.Table(Id);
        cursor.SetPrefix(prefix);
        cursor.SeekForPrevious(StoreKeys.After(prefix));
        if (cursor.Valid && cursor.Key.SequenceEqual(StoreKeys.After(prefix))) cursor.Previous();
        _greatestKnown = true;
        _greatestLength = -1;
        if (!cursor.Valid || !cursor.Key.StartsWith(prefix)) return;
        var key = cursor.Key[StoreKeys.TablePrefix..];
        _greatest = key.ToArray();
        _greatestLength = key.Length;
    }

    /// <summary>What a reader reads rows with, whose definition may have other names than the present one. Any thread may call this.</summary>
    public IRowDictionary ShapesUnder(TableDefinition table) =>
        FormerNames.RenamingOf(table) is { } renaming ? new RenamedShapes(StoredShapes, renaming) : StoredShapes;

    /// <summary>A change under the present names of the attributes.</summary>
    public Change Present(in Change change) => Renaming is { } renaming ? change with { Value = renaming.Apply(change.Value) } : change;

    public void Become(StoredTable next)
    {
        (Stored, Renaming) = (next, FormerNames.RenamingOf(next.Definition));
        (Rules, Guards) = (RowRules.Of(Definition), WriteGuard.Of(Definition));
        VectorIndexes = IsDropped ? null : Vectors.TableVectors.After(VectorIndexes, Definition);
        (_expiry, Sample) = (null, null);
        _plans.Clear();
        (_lastShape, _lastPlan) = (null, null);
    }

    /// <summary>Returns which values of a record of this shape are indexed, and whether the table lacks any of its attributes.</summary>
    public ShapePlan Plan(Shape shape)
    {
        if (ReferenceEquals(shape, _lastShape)) return _lastPlan!;
        if (!_plans.TryGetValue(shape, out var plan))
        {
            if (_plans.Count >= MaxPlans) _plans.Clear();
            plan = ShapePlan.Make(Definition, shape);
            _plans.Add(shape, plan);
        }

        (_lastShape, _lastPlan) = (shape, plan);
        return plan;
    }
}
