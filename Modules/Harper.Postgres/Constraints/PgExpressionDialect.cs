using System.Runtime.CompilerServices;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql;
using Harper.Core.Sql.Indexes;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>Lets the core compute what tables declare in PostgreSQL's dialect.</summary>
internal sealed class PgExpressionDialect : ITypedDialect, IIndexBinder
{
    public static readonly PgExpressionDialect Instance = new();

    private static readonly ConditionalWeakTable<PgSettings, StrongBox<PgSettings>> LastSettings = [];

    private static readonly PgSettings OfNode = new("harper", "")
    {
        FindZone = NamedZones.Find,
        Languages = RoutineLanguages.Instance,
        UuidTime = UuidClock.Next,
        RandomBytes = System.Security.Cryptography.RandomNumberGenerator.GetBytes,
    };

    /// <summary>Computes in UTC, so that all nodes and sessions judge a row alike.</summary>
    public IExpressions Open(DatabaseName database, DatabaseSchema schema, double now) => new LazyExpressions(database, schema, now, statement: null);

    /// <summary>The same within a statement, whose cancellation and timeout also end patterns and user-defined functions.</summary>
    public static IExpressions OpenChecks(DatabaseName database, DatabaseSchema schema, ISqlHost statement) =>
        new LazyExpressions(database, schema, statement.Now.ToUnixTimeMilliseconds(), statement);

    /// <summary>For the defaults of a session, which follow its zone, its user and the beginning of its transaction.</summary>
    public static IExpressions OpenDefaults(DatabaseName database, DatabaseSchema schema, PgContext context)
    {
        var host = new RowHost(CatalogOf(database, schema), budget: null, context.Host);
        return new RowExpressions(host, SettingsIn(database, context.Settings), context.Began, host.Begin);
    }

    public IIndexKeyWriter? OpenIndex(DatabaseName database, TypedIndex index)
    {
        var host = HostOf(database, index);
        var lowering = LoweringOn(host, database);
        if (IndexBinder.Bind(database, index, lowering) is not { } bound) return null;
        return new IndexKeyWriter(bound, new Formulas(lowering.Run), host.Begin, host.ChargeTo);
    }

    public BoundIndex? Bind(DatabaseName database, TypedIndex index) =>
        IndexBinder.Bind(database, index, LoweringOn(HostOf(database, index), database));

    private static RowHost HostOf(DatabaseName database, TypedIndex index)
    {
        var expressions = index.Declaration.Parts.Select(part => part.Expression).Append(index.Declaration.Where).Count(RoutinePrecheck.CallsRoutine);
        return new RowHost(CatalogOf(database, IndexBinder.SchemaOf(index)), CallBudget.OfIndexEntry(expressions), statement: null);
    }

    private static DatabaseCatalog CatalogOf(DatabaseName database, DatabaseSchema schema) =>
        new(database, System.Collections.Frozen.FrozenDictionary<TableName, TableDefinition>.Empty) { Schema = schema };

    private static PgSettings SettingsIn(DatabaseName database, PgSettings settings)
    {
        var last = LastSettings.GetOrCreateValue(settings);
        return last.Value is { } known && known.Database == database.Value ? known
            : last.Value = (settings with { Database = database.Value }).With("search_path", PgNames.Quoted(database.Value));
    }

    private static PgLowering LoweringOn(RowHost host, DatabaseName database) => new(
        new PgContext(host, SettingsIn(database, OfNode), DateTimeOffset.UnixEpoch), new SqlRun(host, new SqlText(""), 0) { IsTyped = true }, [], []);

    /// <summary>Every write asks for expressions, but most tables have none.</summary>
    private sealed class LazyExpressions(DatabaseName database, DatabaseSchema schema, double now, ISqlHost? statement) : IExpressions
    {
        public RowHost Host => field ??= new(CatalogOf(database, schema), CallBudget.OfValue(), statement);

        private RowExpressions Opened =>
            field ??= new(Host, SettingsIn(database, OfNode), DateTimeOffset.UnixEpoch.AddMilliseconds(Math.Floor(now)), Host.Begin);

        public ReadOnlyMemory<byte> Compute(
            TableDeclaration table, string expression, ColumnType? type, in EncodedRecord row, Func<string, long>? next = null) =>
            Opened.Compute(table, expression, type, row, next);

        public IExpressions WithBudget(EvaluationBudget budget) => new BudgetedExpressions(this, budget);
    }

    private sealed class BudgetedExpressions(LazyExpressions inner, EvaluationBudget budget) : IExpressions
    {
        public ReadOnlyMemory<byte> Compute(
            TableDeclaration table, string expression, ColumnType? type, in EncodedRecord row, Func<string, long>? next = null)
        {
            if (!budget.TryBeginValue(row.Values.Length)) budget.ThrowIfExceeded();
            ReadOnlyMemory<byte> value;
            inner.Host.ChargeTo(budget);
            try
            {
                value = inner.Compute(table, expression, type, row, next);
            }
            finally
            {
                inner.Host.ChargeTo(null);
            }

            budget.ThrowIfExceeded();
            if (type is not null) budget.AddStoredBytes(value.Length);
            return value;
        }
    }

    public ISqlSession? ImportSession(Dictionary<string, string> settings, ISqlHost host) => PushedSettings.Import(settings, OfNode, host);

    /// <summary>All that an expression over one row may use: the clock, chance, and the types of its database.</summary>
    private sealed class RowHost(DatabaseCatalog catalog, CallBudget? budget, ISqlHost? statement) : ISqlHost, ISqlNode, ICallLimits
    {
        /// <summary>The writer of a database waits for each value.</summary>
        private const int MaxMilliseconds = 10_000;

        /// <summary>A pause of the process must not use up the time.</summary>
        private const int MaxMillisecondsPerCheck = 2000;

        /// <summary>Cached formulas keep this host, and must not keep a finished statement's memory.</summary>
        private readonly WeakReference<ISqlHost>? _statement = statement is null ? null : new(statement);

        private long _checkedAt = Environment.TickCount64, _milliseconds;

        public EvaluationBudget? Budget { get; private set; }

        public IQueryScope Scope => throw Unavailable();

        public IShapes Shapes => throw Unavailable();

        public DateTimeOffset Now => DateTimeOffset.UtcNow;

        public long StepBytes => 1 << 20;

        public MemoryLease Memory => field ??= new(MemoryBudget.Unbounded);

        ISqlNode ISqlHost.Node => this;

        public RolePermission Sight => RolePermission.Super;

        public IEnumerable<DatabaseCatalog> Databases => [catalog];

        public void Begin()
        {
            (_checkedAt, _milliseconds) = (Environment.TickCount64, 0);
            budget?.Reset();
        }

        /// <summary>Charges the CPU time so far to the current budget, and what follows to the next one.</summary>
        public void ChargeTo(EvaluationBudget? next)
        {
            var used = CpuSampler.Take(Environment.TickCount64);
            Budget?.AddCpu(used);
            Budget = next;
        }

        public void Step() => Check(budget);

        public double NextRandom() => Random.Shared.NextDouble();

        public Guid NewId() => Guid.NewGuid();

        public void CheckDeadline() => Check(budget is { IsInUse: true } ? budget : null);

        public ValueTask PauseIfDueAsync() => default;

        public RowSource? InformationSchema(TableSource source) => null;

        public VisibleRecord WithTexts(DatabaseName database, TableName table, in VisibleRecord record) => record;

        public IAsyncEnumerable<VisibleRecord> SearchAsync(DatabaseName database, TableName table, SearchQuery query) => throw Unavailable();

        public IAsyncEnumerable<VisibleRecord> SampleAsync(DatabaseName database, TableName table, SearchQuery query) => throw Unavailable();

        public ValueTask JudgeAsync(List<TableChecks> tables) => throw Unavailable();

        public Task SleepAsync(double seconds) => throw Unavailable();

        public long WriteScratch(ReadOnlySpan<byte> bytes) => throw Unavailable();

        public void ReadScratch(long offset, Span<byte> into) => throw Unavailable();

        private static Core.Operations.OperationError Unavailable() => PgError.NotServed("a default, a check or an index that reads more than its row");

        private void Check(CallBudget? ofFunction)
        {
            if (_statement is not null && _statement.TryGetTarget(out var running)) running.CheckDeadline();

            // The limits on steps still apply while the clock stands still.
            var now = Budget is { IgnoresTime: true } ? _checkedAt : Environment.TickCount64;
            _milliseconds += Math.Min(now - _checkedAt, MaxMillisecondsPerCheck);
            _checkedAt = now;
            if (ofFunction is not null) ofFunction.Step(now);
            else if (_milliseconds > MaxMilliseconds)
                throw PgError.Of("57014", "an expression of the table has taken more than ten seconds for one row");
            if (Budget is { IgnoresTime: false } timed) timed.AddCpu(CpuSampler.Take(now));
            Budget?.ThrowIfExceeded();
        }
    }
}
