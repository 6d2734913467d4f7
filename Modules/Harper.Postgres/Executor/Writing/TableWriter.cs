using Harper.Core.Constraints;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>What a step has done with the first rows of a batch.</summary>
/// <param name="Written">Each change with the row of the query that it came from.</param>
internal readonly record struct StepResult(int Consumed, List<(RowChange Change, object?[] Values)> Written);

/// <summary>Passes the rows of one operation through its BEFORE ROW triggers, writes them in steps, and queues what has to follow (ADR 65).</summary>
/// <param name="plan">Null for the action of a foreign key.</param>
internal sealed class TableWriter(WriteSteps steps, TableOperation operation, WriteLowering? plan)
{
    private List<RowVersions>? _batch;
    private long _batchBytes;
    private ChangeList? _moved, _unchecked;
    private bool? _isRowByRow, _checksEachRow;

    public TableOperation Operation => operation;

    /// <summary>A trigger that runs queries must see each earlier row of the statement, so rows cannot be written in batches.</summary>
    public bool IsRowByRow => _isRowByRow ??= operation.BeforeRow.Exists(trigger => TriggerCalls.MayRunQueries(trigger, operation.Target.Schema));

    /// <summary>Writes the new rows of an INSERT with ON CONFLICT.</summary>
    public Upsert? Upsert { get; init; }

    public long Count { get; private set; }

    /// <summary>Unique keys cannot wait for the last row if triggers, or the actions that run between them, could notice duplicates.</summary>
    private bool ChecksEachRow => _checksEachRow ??= steps.Events is not null && (IsRowByRow || plan?.Inserted is not null
        || (plan is not null && steps.Queries.Lowering.NestsStatements)
        || operation.Target.Schema.ReferencesTo(operation.Target.Declaration.Name).Any(one => one.Key.OnUpdate != ReferentialAction.NoAction));

    public ValueTask AddAsync(in RowVersions row)
    {
        // A single step is never retried by itself, so it need not keep a batch.
        if (steps is SingleStep single && Upsert is null)
            return NoteWrittenAsync(single.WriterOf(operation).Write(operation, row, checksKeys: false), row.Values);
        (_batch ??= []).Add(row);
        return IsRowByRow || Upsert?.IsRowByRow == true || WriteIntents.IsBatchFull(_batch.Count, _batchBytes += row.Bytes) ? FlushAsync() : default;
    }

    public async ValueTask WriteAsync(IEnumerable<RowVersions> rows)
    {
        foreach (var row in rows)
        {
            if (steps is SingleStep) await steps.Queries.Lowering.Run.NextRowAsync().ConfigureAwait(false);
            await AddAsync(row).ConfigureAwait(false);
        }

        await FlushAsync().ConfigureAwait(false);
    }

    /// <summary>Comes after the last row. The writer of an action may then get further rows.</summary>
    public ValueTask EndAsync() => _batch is null && _moved is null && _unchecked is null ? default : FinishAsync();

    private async ValueTask FinishAsync()
    {
        await FlushAsync().ConfigureAwait(false);
        await CompleteAsync().ConfigureAwait(false);
    }

    /// <summary>Stores the rows whose keys have changed, and passes on the checks that have waited for the last row.</summary>
    private async ValueTask CompleteAsync()
    {
        foreach (var moves in _moved?.Batches() ?? [])
        {
            await steps.WriteAsync(operation, step => ValueTask.FromResult(moves.ConvertAll(move => step.CompleteMove(operation, move)))).ConfigureAwait(false);
            if (plan is not null) moves.ForEach(move => steps.NoteWritten(operation.Target, move.Key));
            (steps as SingleStep)?.CheckSize();
        }

        (var changes, _moved, _unchecked) = (_unchecked, null, null);
        if (changes is null) return;
        if (steps.Events is null) (steps.ForeignKeys ??= new(steps)).Add(operation, changes);
        else foreach (var batch in changes.Batches()) await steps.CheckAsync(operation, step => batch.ForEach(step.CheckKeys)).ConfigureAwait(false);
    }

    /// <summary>A statement changes a row only once, however often a join or its WITH queries find it.</summary>
    private bool IsRepeated(in RowVersions row) => plan is not null && steps.HasWritten(operation.Target, row.OldKeyIn(operation.Target));

    private async ValueTask FlushAsync()
    {
        if (_batch is not [var first, ..] rows) return;
        if (first.Old is not null && steps.TracksRows) rows = [.. rows.DistinctBy(row => row.OldKeyIn(operation.Target)).Where(row => !IsRepeated(row))];
        if (operation.BeforeRow is [] || rows is []) await ApplyAsync(rows).ConfigureAwait(false);
        else await FireAsync(rows).ConfigureAwait(false);
        _batch.Clear();
        _batchBytes = 0;
    }

    /// <summary>Writes the rows as the triggers leave them, without those that they skip.</summary>
    private async ValueTask FireAsync(List<RowVersions> rows)
    {
        if (operation.Kind == TriggerEvents.Insert) rows = await WithDefaultsAsync(rows).ConfigureAwait(false);
        else if (IsRowByRow) await steps.CheckAsync(operation, step => step.CheckTarget(operation, rows[0])).ConfigureAwait(false);
        var (kept, bytes) = (new List<RowVersions>(), 0L);
        foreach (var row in rows)
        {
            try
            {
                if (await steps.Session.Triggers.BeforeRowAsync(operation, row, steps.Cancellation).ConfigureAwait(false) is not { } returned) continue;
                kept.Add(returned);
            }
            catch (OperationError) when (kept is not [])
            {
                // If an earlier row violates a constraint, that error comes first.
                await ApplyAsync(kept).ConfigureAwait(false);
                await CompleteAsync().ConfigureAwait(false);
                throw;
            }

            // A trigger can make rows much larger than they were.
            if ((bytes += kept[^1].Bytes) < WriteIntents.BatchBytes) continue;
            await ApplyAsync(kept).ConfigureAwait(false);
            (kept, bytes) = ([], 0);
        }

        await ApplyAsync(kept).ConfigureAwait(false);
    }

    private ValueTask<List<RowVersions>> WithDefaultsAsync(List<RowVersions> rows) =>
        steps.ReadAsync(operation, step => ValueTask.FromResult(rows.ConvertAll(step.WithDefaults)));

    private async ValueTask ApplyAsync(List<RowVersions> rows)
    {
        // Several steps may look at one proposed row, which must draw its defaults only once.
        if (Upsert is { KeepsOrder: true } && operation.BeforeRow is []) rows = await WithDefaultsAsync(rows).ConfigureAwait(false);
        while (rows is not [])
        {
            var result = await steps.WriteAsync(operation, step => Upsert?.StepAsync(this, step, rows) ?? StepAsync(step, rows)).ConfigureAwait(false);
            rows.RemoveRange(0, result.Consumed);
            foreach (var (change, values) in result.Written)
                await (change.Before is null ? this : Upsert?.Updates ?? this).NoteWrittenAsync(change, values).ConfigureAwait(false);
            if (Upsert is { KeepsOrder: true }) await Upsert.UpdateAsync().ConfigureAwait(false);
            if (plan is not null) await steps.Queries.AfterStepAsync(plan).ConfigureAwait(false);
        }
    }

    private async ValueTask<StepResult> StepAsync(RowWriter step, List<RowVersions> rows)
    {
        var (consumed, isInsert, bytes) = (rows.Count, operation.Kind == TriggerEvents.Insert, 0L);
        if (!isInsert && steps is IntentSteps intents) (consumed, rows) = await intents.RefreshAsync(operation, step, rows).ConfigureAwait(false);
        var written = new List<(RowChange Change, object?[] Values)>(rows.Count);
        foreach (var row in rows)
        {
            written.Add((step.Write(operation, row, ChecksEachRow), row.Values));

            // Defaults can make rows much larger than they were.
            if (isInsert && (bytes += IntentWriter.SizeOf(written[^1].Change.After)) >= 2 * WriteIntents.BatchBytes) return new(written.Count, written);
        }

        return new(consumed, written);
    }

    private ValueTask NoteWrittenAsync(RowChange change, object?[] values)
    {
        Count++;
        var isMoving = change.MovedFrom is not null && !ChecksEachRow;
        if (isMoving) (_moved ??= new(steps.Scratch, change.Table)).Add(change with { Before = null });
        if (plan is not null)
        {
            if (change.MovedFrom is { } former) steps.NoteWritten(operation.Target, former);
            if (!isMoving) steps.NoteWritten(operation.Target, change.Key);
            if (plan.Returning is not null) steps.Queries.Return(plan, change, values);
        }

        var checksLater = steps.Events is null || (operation.Kind == TriggerEvents.Update && !ChecksEachRow);
        if (checksLater && operation.Target.HasConstraints && steps.ToCheck(operation, change) is { } constrained)
            (_unchecked ??= new(steps.Scratch, change.Table)).Add(constrained);
        (steps as SingleStep)?.CheckSize();
        return steps.Events?.AddRowAsync(operation, new RowVersions(change.Before, change.After, [])) ?? default;
    }
}
