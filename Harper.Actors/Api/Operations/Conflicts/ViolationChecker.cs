using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.Conflicts;

/// <summary>Runs the steps of <see cref="TableViolations"/> for one database, one at a time, and commits their results (ADR 72).</summary>
internal sealed class ViolationChecker
{
    private static readonly ConditionalWeakTable<IDatabaseHandle, ViolationChecker> OfDatabases = [];

    private readonly IDatabaseHandle _database;

    /// <summary>Is full while a step runs.</summary>
    private readonly Channel<bool> _running = Channel.CreateBounded<bool>(1);

    /// <summary>Where each queue begins. An engine that reloads its store has new definitions, and so starts over.</summary>
    private readonly ConditionalWeakTable<TableDefinition, StrongBox<double>> _queueStarts = [];

    /// <summary>A database must have only one at a time, so a node uses <see cref="Of"/>.</summary>
    public ViolationChecker(IDatabaseHandle database) => _database = database;

    /// <summary>Since the database was opened.</summary>
    public long CheckedRows { get; private set; }

    public static ViolationChecker Of(IDatabaseHandle database) => OfDatabases.GetValue(database, static one => new ViolationChecker(one));

    public static IEnumerable<TableDefinition> TablesOf(IDatabaseHandle database) => database.Engine.Catalog is { HasLocalLocks: true } catalog
        ? catalog.Tables.Values.Where(table => table.HasLocalConstraints).OrderBy(table => table.Name.Value, StringComparer.Ordinal)
        : [];

    /// <summary>Checks everything that was committed before this call.</summary>
    /// <returns>Why that is not possible now, or null.</returns>
    public async Task<string?> CatchUpAsync(TableDefinition table, CancellationToken cancellation)
    {
        var (start, end) = (_queueStarts.GetOrCreateValue(table), _database.Engine.Readable.Head);
        var (position, mayLackParents) = (start.Value, false);
        try
        {
            await RunAsync(table, step => step.CheckQueued(ref position) && position <= end, cancellation).ConfigureAwait(false);
            start.Value = position;
            await RunAsync(table, Scan, cancellation).ConfigureAwait(false);
            return mayLackParents ? "this node may lack rows that it refers to" : null;
        }
        catch (OperationError error)
        {
            return IndexNotReady.Is(error) ? "an index is being built" : error.Message;
        }

        bool Scan(TableViolations step)
        {
            mayLackParents = step.MayLackParents;
            return step.Scan();
        }
    }

    /// <summary>Counts the known violations, and forgets the repaired ones. Null if that is not possible now.</summary>
    public async Task<long?> CountAsync(TableDefinition table, CancellationToken cancellation)
    {
        var (from, count) = (default(RecordKey), 0L);
        try
        {
            await RunAsync(table, step => step.Recheck(ref from, ref count), cancellation).ConfigureAwait(false);
            return count;
        }
        catch (OperationError)
        {
            return null;
        }
    }

    /// <param name="advance">Returns whether another step must follow.</param>
    private async Task RunAsync(TableDefinition table, Func<TableViolations, bool> advance, CancellationToken cancellation)
    {
        for (var hasMore = true; hasMore;)
        {
            await _running.Writer.WriteAsync(true, cancellation).ConfigureAwait(false);
            try
            {
                (hasMore, var update) = Step(table, advance);
                if (update is { Entries.Count: > 0 }) await _database.CommitOrThrowAsync<CommitResult.Maintained>(update).ConfigureAwait(false);
            }
            finally
            {
                _running.Reader.TryRead(out _);
            }

            if (hasMore) await Task.Yield();
        }
    }

    private (bool HasMore, ViolationStore.Update? Update) Step(TableDefinition table, Func<TableViolations, bool> advance)
    {
        // A copy brings children before their parents, and each of them would be flagged.
        var positions = _database.Engine.Positions;
        if (positions is not { Copy: null, Rest: null }) throw new OperationError(503, "a full copy is in progress");

        using var view = _database.OpenView();
        if (view.Catalog.Find(table.Name) is not { HasLocalConstraints: true } current) return default;
        var step = new TableViolations(view, current, positions, _database.Engine.Dialect);
        var hasMore = advance(step);
        CheckedRows += step.CheckedRows;
        return (hasMore, step.Update);
    }
}
