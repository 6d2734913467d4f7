using System.Runtime.CompilerServices;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Metrics;
using Harper.Core.Operations;
using Harper.Core.Storage;

namespace Harper.Actors.Operations.Conflicts;

/// <summary>Keeps the numbers of violations and of overwritten inserts on this node, for its alarms and metrics (ADR 72).</summary>
internal sealed class ViolationMonitor(IDatabaseDirectory databases)
{
    /// <summary>Counting reads every violation again, so the pause after it is this many times as long.</summary>
    private const int PauseFactor = 20;

    private readonly ConditionalWeakTable<IDatabaseHandle, Status> _statuses = [];
    private Action? _onFirstUse;

    public long Violations => Tables.Sum(table => table.Violations);

    private IEnumerable<TableCounts> Tables => databases.All.SelectMany(database => _statuses.TryGetValue(database, out var status) ? status.Tables : []);

    /// <summary>Calls the action once, as soon as some database uses local constraints. That may be on a writer's thread.</summary>
    public void OnFirstUse(Action action)
    {
        _onFirstUse = action;
        databases.Changed += (_, database) => Watch(database);
        foreach (var database in databases.All) Watch(database);
    }

    public async Task RefreshAsync(CancellationToken cancellation)
    {
        foreach (var database in databases.All)
        {
            var status = _statuses.GetValue(database, static _ => new Status());
            try
            {
                await RefreshAsync(database, status, cancellation).ConfigureAwait(false);
            }
            catch (Exception closed) when (closed is StoreException or OperationError or ObjectDisposedException)
            {
                // A closed or damaged database has its own alarm. Its last numbers stand until the retry.
            }
        }
    }

    public IEnumerable<string> Alarms()
    {
        foreach (var (database, table, violations, overwritten) in Tables)
        {
            if (violations > 0)
            {
                yield return $"Table '{database}.{table}' has constraint violations after a merge ({violations}): "
                    + "list them with SELECT * FROM harper_constraint_violations, and update or delete their rows";
            }

            if (overwritten > 0)
            {
                yield return $"Table '{database}.{table}' had concurrent inserts of the same primary key ({overwritten}): "
                    + $"read the overwritten rows with SELECT * FROM harper_conflicts, and then run clear_conflicts database={database}";
            }
        }
    }

    public void AddTo(MetricReading reading)
    {
        foreach (var table in Tables) reading.Add(MetricCatalogue.ConstraintViolations, table.Violations, table.Database.Value, table.Table.Value);
    }

    private static async Task RefreshAsync(IDatabaseHandle database, Status status, CancellationToken cancellation)
    {
        var commits = database.Engine.Counts.Commits;
        if (commits == status.Commits) return;

        var (checker, tables, isComplete) = (ViolationChecker.Of(database), ViolationChecker.TablesOf(database).ToList(), true);
        foreach (var table in tables) isComplete &= await checker.CatchUpAsync(table, cancellation).ConfigureAwait(false) is null;

        var began = database.Time.GetTimestamp();
        if (began < status.CountAt) return;
        var overwritten = tables is [] ? [] : OverwrittenInserts(database, status);
        List<TableCounts> counts = [];
        foreach (var table in tables)
        {
            var count = await checker.CountAsync(table, cancellation).ConfigureAwait(false);
            isComplete &= count is not null;
            count ??= status.Tables.Find(last => last.Table == table.Name)?.Violations;
            counts.Add(new TableCounts(database.Name, table.Name, count ?? 0, overwritten.GetValueOrDefault(table.Id)));
        }

        status.Tables = counts;
        status.CountAt = began + (PauseFactor * (database.Time.GetTimestamp() - began));
        if (isComplete) status.Commits = commits;
    }

    /// <summary>By the ids of their tables.</summary>
    private static Dictionary<int, int> OverwrittenInserts(IDatabaseHandle database, Status status)
    {
        var (revision, now) = (database.Engine.Counts.OverwrittenRowsRevision, database.Now);
        if (revision != status.Overwritten.Revision) status.Overwritten = (revision, database.Engine.ListOverwrittenRows());
        return status.Overwritten.Rows.Where(row => !(row.EndsAt <= now)).CountBy(row => row.Table).ToDictionary();
    }

    private void Watch(IDatabaseHandle? database)
    {
        if (database is null) return;
        database.SchemaChanged += StartIfUsed;
        StartIfUsed(database);
    }

    private void StartIfUsed(IDatabaseHandle database)
    {
        if (database.Engine.Catalog.HasLocalLocks) Interlocked.Exchange(ref _onFirstUse, null)?.Invoke();
    }

    private sealed record TableCounts(DatabaseName Database, TableName Table, long Violations, int OverwrittenInserts);

    private sealed class Status
    {
        /// <summary>Is replaced as a whole, because other threads read it.</summary>
        public List<TableCounts> Tables { get; set; } = [];

        /// <summary>The numbers cover so many commits.</summary>
        public long Commits { get; set; } = -1;

        public long CountAt { get; set; }

        public (long Revision, List<(int Table, double? EndsAt)> Rows) Overwritten { get; set; } = (-1, []);
    }
}
