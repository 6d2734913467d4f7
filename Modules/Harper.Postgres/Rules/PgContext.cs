using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>What the meaning of one statement depends on besides its text.</summary>
/// <param name="began">When its transaction began.</param>
internal sealed class PgContext(ISqlHost? host, PgSettings settings, DateTimeOffset began) : ISqlSession
{
    private readonly Func<ISqlHost>? _openHost;

    /// <summary>For work that seldom needs a host, such as decoding parameters.</summary>
    public PgContext(Func<ISqlHost> openHost, PgSettings settings, DateTimeOffset began) : this(host: null, settings, began) => _openHost = openHost;

    public ISqlHost Host => host ??= _openHost!();

    public PgSettings Settings => settings;

    public DateTimeOffset Began { get; set; } = began;

    public PgZone Zone { get; } = settings.Zone;

    /// <summary>In whole milliseconds, so that a stored <c>now()</c> equals it.</summary>
    public long Now => Began.ToUnixTimeMilliseconds() * 1000;

    public PgCatalog Catalog { get => field ??= new(Host, settings); set; }

    /// <summary>Takes the name of a setting, its value and whether that is local, and returns the value that it then has. A write has none.</summary>
    public Func<string, string?, bool, string>? Set { get; init; }

    /// <summary>Null: the statement is only described.</summary>
    public IStatementLocks? Locks { get; init; }

    /// <summary>Positive within a function that runs without a session: how many such calls are nested.</summary>
    public int InlineDepth { get; init; }

    /// <summary>Null: no function of sequences can run here.</summary>
    public ISequenceCalls? Sequences { get; set; }

    /// <summary>Null: the context is that of one row.</summary>
    public ISequenceCounters? Counters { get; init; }

    public TriggerState Trigger { get; init; } = TriggerState.None;

    /// <summary>The names of the session's open cursors.</summary>
    public IEnumerable<string> Cursors { get; init; } = [];

    public PendingRows Pending { get; set; } = PendingRows.None;

    /// <summary>Null: the statement belongs to no session.</summary>
    public ISessionControl? Sessions { get; init; }

    /// <inheritdoc cref="Sessions"/>
    public IMergeReports? Merges { get; init; }

    /// <inheritdoc cref="Sessions"/>
    public ISessionNotifications? Notifications { get; init; }

    /// <summary>The sessions and locks of the cluster. A statement fetches them once, so that its joins agree.</summary>
    public Task<ClusterActivity> Activity => field ??= Sessions?.ReadAsync() ?? throw PgError.NotServed("reading sessions in this place");

    public Task<List<StatementTotals>> Statements =>
        field ??= Sessions?.ReadStatementsAsync(resets: false) ?? throw PgError.NotServed("pg_stat_statements in this place");

    /// <summary>The value of <c>pg_current_snapshot()</c>, which is the same throughout a statement.</summary>
    public Task<TransactionSnapshot> Transactions => field ??= Sessions?.ReadSnapshotAsync() ?? throw PgError.NotServed("pg_current_snapshot in this place");

    public Dictionary<string, string> ExportSettings() => PushedSettings.Export(this);

    public Functions.SqlFunction? FindFunction(Functions.FunctionSignature signature) => PgFunctionCatalog.Find(signature);

    public static PgContext Of(SqlRun run) => (PgContext)run.Session!;

    /// <inheritdoc cref="PgCatalog.Listing"/>
    public PgContext Listing(CatalogOwner[] owners)
    {
        var copy = (PgContext)MemberwiseClone();
        copy.Catalog = Catalog.Listing(owners);
        return copy;
    }
}
