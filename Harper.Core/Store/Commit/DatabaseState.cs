using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using Harper.Core.Conflicts;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;

namespace Harper.Core.Commit;

/// <summary>
/// What the committer knows of its database between commits. Only the committer uses it, except for <see cref="ById"/> and <see cref="Origins"/>, which readers
/// need to decode stored data.
/// </summary>
internal sealed class DatabaseState(DatabaseName name, NodeName self, IOrderedStore store, EngineSettings settings, Func<Guid> newGuid)
{
    public DatabaseName Name { get; } = name;

    public NodeName Self { get; } = self;

    public IOrderedStore Store { get; } = store;

    public EngineSettings Settings { get; } = settings;

    public Func<Guid> NewGuid { get; } = newGuid;

    /// <summary>No new version is below this one.</summary>
    public double LowestVersion { get; set; }

    public bool HasWrittenSinceStart { get; set; }

    public OriginTable Origins { get; } = new();

    /// <summary>The existing tables.</summary>
    public Dictionary<TableName, TableState> Tables { get; } = [];

    /// <summary>The latest time at which a table of this database was created.</summary>
    public double NewestTable { get; set; }

    /// <summary>
    /// Dropped names, each with the last table that had it. Peers that still have such a table do not bring it back (R-NRP-05). The name of a stage that was
    /// swapped in leads to the table that it has become.
    /// </summary>
    public Dictionary<TableName, TableState> Dropped { get; } = [];

    /// <summary>All tables by id. Dropped ones stay, because the log may refer to them.</summary>
    public ConcurrentDictionary<int, TableState> ById { get; } = new();

    /// <inheritdoc cref="DatabaseCatalog.Schema"/>
    public DatabaseSchema Schema { get; set; } = DatabaseSchema.None;

    public Constraints.IExpressions ExpressionsAt(double now) => Settings.Dialect?.Open(Name, Schema, now) ?? Constraints.NoExpressions.Instance;

    /// <summary>No table was renamed after this version; 0: none ever was.</summary>
    public double LastRenameAt { get; set; }

    /// <inheritdoc cref="DatabaseCatalog.WithdrawnTo"/>
    public double WithdrawnTo { get; set; }

    /// <inheritdoc cref="Commit.DeferredTables"/>
    public ImmutableDictionary<TableName, TableSpec> DeferredTables { get; set; } = [];

    /// <summary>The scans of schema changes that their sessions will propose again.</summary>
    public List<SchemaScans> PausedScans { get; } = [];

    public int LastTableId { get; set; }

    /// <inheritdoc cref="DatabaseCatalog.Successors"/>
    public ImmutableDictionary<Guid, Guid>? Successors { get; set; }

    /// <summary>The stored format. It only rises, and only with the first entry that an earlier version would misread.</summary>
    public byte Format { get; set; } = MetaKeys.Format;

    /// <summary>The contents of blobs to which rows refer.</summary>
    public BlobContents Blobs => field ??= new BlobContents(this);

    public ReplicationPositions Positions { get; set; } = new() { Incarnation = Guid.Empty, Head = 0 };

    public HeardMessages Heard => field ??= new HeardMessages(Positions.Head, !Positions.Cursors.IsEmpty);

    public InFlightRows InFlightRows { get; } = new();

    public ConflictWatch ConflictWatch { get; } = new();

    /// <summary>Null until the first conflict since the start.</summary>
    public KeptConflicts? KeptConflicts { get; set; }

    /// <inheritdoc cref="EngineStatistics.Conflicts"/>
    public long Conflicts { get; set; }

    /// <summary>Rises whenever the overwritten rows among the conflicts may have changed.</summary>
    public long OverwrittenRowsRevision { get; set; }

    public OwnWriteClaims OwnWriteClaims { get; set; } = OwnWriteClaims.None;

    /// <summary>The last row that the running copy brought to this process. The stored cursor may stand before it.</summary>
    public (TableName Table, Keys.RecordKey Key)? LastCopied { get; set; }

    /// <summary>The rows of the running copy that have got <see cref="SettledSums"/> of the source, whose additions count however old they are.</summary>
    public HashSet<(int Table, Keys.RecordKey Key)> TakenSums { get; set; } = [];

    /// <summary>The changes that the source of the running copy still defers. Its vector may cover them, although its rows lack them (rule 22).</summary>
    public HashSet<Records.Stamp> DeferredAtSource { get; } = [];

    public Edges.LostHubWrites LostHubWrites => field ??= new();

    public CounterRunWriter RunWriter { get; } = new();

    /// <summary>Null: no bucket follows the database.</summary>
    public Journal.JournalMark? Journal { get; set; }

    public long LogBytes { get; set; }

    /// <summary>The stored mark of <see cref="DeclaredIndexing"/>; null: there is none.</summary>
    public Guid? IndexMark { get; set; }

    public DirtyTables DirtyTables { get; } = new();

    public Agreement.RecentWrites RecentWrites { get; } = new();

    public StoredSurveys Surveys { get; } = new();

    public bool HasDeclaredIndexes { get; set; }

    /// <summary>Another version has written since the declared indexes were last kept.</summary>
    public bool HasStaleIndexes { get; set; }

    /// <summary>The next commit compares the declared indexes of all tables with their definitions.</summary>
    public bool HasUncheckedIndexes { get; set; }

    public QuarantineFigures Quarantine { get; set; } = new(0, 0, double.PositiveInfinity);

    /// <summary>How many stored positions could not be read when the database was opened. The data that they described is fetched again.</summary>
    public long UnreadablePositions { get; set; }

    public long Commits { get; set; }

    /// <summary>False only while the last write is known to have been synced.</summary>
    internal bool MayBeUnsynced { get; set; } = true;

    /// <summary>The <see cref="ReplicaRun.Id"/> of this start; null: no routed table has changed since.</summary>
    internal int? RunId { get; set; }

    public long Records { get; set; }

    /// <inheritdoc cref="EngineStatistics.MergedChanges"/>
    public long MergedChanges { get; set; }

    /// <inheritdoc cref="EngineStatistics.Unlogged"/>
    public ImmutableDictionary<TableName, long> Unlogged { get; set; } = ImmutableDictionary<TableName, long>.Empty;

    /// <inheritdoc cref="EngineStatistics.Undecided"/>
    public ImmutableDictionary<(TableName Table, NodeName Origin), UndecidedWrite> Undecided { get; set; } = [];

    /// <summary>The filters on rows as they were last seen, with the attributes that they make the writer note.</summary>
    public (object? Filters, ImmutableDictionary<TableName, ImmutableArray<string>> Attributes) Watched { get; set; } = (null, []);

    public void NoteUnlogged(TableName table) => Unlogged = Unlogged.SetItem(table, Commits + 1);

    /// <inheritdoc cref="EngineStatistics.PartialSums"/>
    public long PartialSums { get; set; }

    public Routing.DroppedKeys DroppedKeys { get; init; } = new(0);

    public Routing.Shares Shares { get; set; } = Routing.Shares.None;

    /// <summary>The catalogue as of the last commit.</summary>
    public DatabaseCatalog Published { get => field ??= Catalog(); set; }

    /// <summary>Some table is strict, or has been since the start.</summary>
    public bool HasBorders { get; set; }

    /// <summary>The store was opened anew for the group that is being committed.</summary>
    public bool IsReopened { get; set; }

    /// <param name="changed">The tables whose definitions differ from those in <see cref="Published"/>; null: any may.</param>
    public DatabaseCatalog Catalog(HashSet<TableState>? changed = null)
    {
        Dictionary<TableName, TableDefinition> visible = new(Tables.Count), hidden = [];
        foreach (var (name, table) in Tables) (HiddenTables.Has(name) ? hidden : visible).Add(name, table.ForReaders());
        return new(Name, visible.ToFrozenDictionary())
        {
            Schema = Schema,
            Successors = Successors,
            Hidden = hidden.ToFrozenDictionary(),
            Dropped = Dropped.ToFrozenDictionary(pair => pair.Key, pair => pair.Key == pair.Value.Name ? pair.Value.Definition : StageOf(pair.Value, pair.Key)),
            HasRenamedTables = LastRenameAt > 0,
            WithdrawnTo = WithdrawnTo,
            NeedsRelease5 = Format >= MetaKeys.CounterFormat,
            OnceStrict = changed is null || StrictGuard.DroppedOf(changed).Count > 0 ? StrictGuard.DroppedOf(ById.Values) : Published.OnceStrict,
        };
    }

    /// <summary>The table that takes the changes of this name, which may be that of its stage; null: there is none.</summary>
    public TableState? FindRows(TableName name) =>
        Tables.GetValueOrDefault(name) ?? (Dropped.GetValueOrDefault(name) is { IsDropped: false } swapped ? swapped : null);

    /// <summary>The table that takes a logged change of this name and version; null: its table has ended.</summary>
    public TableState? FindRows(TableName name, double version)
    {
        if (TableRenames.RenamedFrom(this, name, version) is { IsDropped: false } renamed) return renamed;
        return FindRows(name) is { } table && version >= table.Definition.Began ? table : null;
    }

    public LogTable LogTable(int id) =>
        ById.TryGetValue(id, out var table) ? table.InLog : throw new StoreException(StoreFault.Corrupt, $"the log speaks of table {id}, which is not in the store");

    /// <summary>A connection binds each name to an id, so the stage needs another than the table that it has become.</summary>
    private static TableDefinition StageOf(TableState table, TableName stage) =>
        table.Definition with { Name = stage, Id = table.Id | 0x1000_0000, DroppedUpTo = table.Definition.Declaration!.Life.SwappedAt };
}

/// <summary>How much is set aside, and when the next of it may be released.</summary>
internal readonly record struct QuarantineFigures(long Transactions, long Bytes, double NextRelease);
