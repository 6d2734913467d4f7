using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Passes rows through the BEFORE ROW triggers of one operation, writes them, and queues their AFTER events.</summary>
internal sealed class TableWriter(StepScope scope, TableOperation operation, AfterEvents events)
{
    private readonly TriggerCalls _triggers = scope.Session.Triggers;
    private readonly WriteTarget _target = operation.Target;

    public TableOperation Operation => operation;

    /// <summary>A trigger that runs queries must see each earlier row of the statement, so rows cannot be written in batches.</summary>
    public bool IsRowByRow { get; } = operation.BeforeRow.Exists(trigger => TriggerCalls.MayRunQueries(trigger, operation.Target.Schema));

    /// <summary>Gets the written rows, if the statement has RETURNING.</summary>
    public RowList? Written { get; init; }

    /// <summary>Writes the new rows of an INSERT with ON CONFLICT.</summary>
    public Upsert? Upsert { get; init; }

    public long Count { get; private set; }

    public async Task WriteAsync(IEnumerable<RowVersions> rows)
    {
        foreach (var batch in RowList.Batches(rows, areSingle: IsRowByRow || Upsert?.IsRowByRow == true))
        {
            // A statement changes a row only once, however often a join or its WITH queries find it.
            var due = operation.Kind == TriggerEvents.Insert || operation.IsAction || !scope.TracksRows ? batch
                : [.. batch.DistinctBy(row => _target.KeyOf(row.Old!.Value)).Where(row => !scope.HasWritten(_target, _target.KeyOf(row.Old!.Value)))];
            await ApplyAsync(operation.BeforeRow is [] || due is [] ? due : await FireAsync(due).ConfigureAwait(false)).ConfigureAwait(false);
        }
    }

    public async Task NoteWrittenAsync(List<RowVersions> rows)
    {
        foreach (var row in rows)
        {
            Count++;
            Written?.Add(row);
            if (row.Old is { } old) scope.NoteWritten(_target, _target.KeyOf(old));
            if (row.New is { } written) scope.NoteWritten(_target, _target.KeyOf(written));
            await events.AddRowAsync(operation, row).ConfigureAwait(false);
        }
    }

    /// <returns>The rows as the triggers have left them, without those that they have skipped.</returns>
    private async Task<List<RowVersions>> FireAsync(List<RowVersions> rows)
    {
        var given = rows;
        if (operation.Kind == TriggerEvents.Insert)
            given = await scope.RunAsync(_target, step => rows.ConvertAll(row => row with { New = step.WithDefaults(row.New!.Value) })).ConfigureAwait(false);
        else if (IsRowByRow) await scope.RunAsync(_target, step => step.CheckTarget(rows[0], operation.IsAction)).ConfigureAwait(false);

        var (kept, bytes) = (new List<RowVersions>(), 0L);
        foreach (var row in given)
        {
            try
            {
                if (await _triggers.BeforeRowAsync(operation, row, scope.Cancellation).ConfigureAwait(false) is not { } returned) continue;
                kept.Add(returned);
            }
            catch (OperationError) when (kept is not [])
            {
                // If an earlier row violates a constraint, that error comes first.
                await ApplyAsync(kept).ConfigureAwait(false);
                throw;
            }

            // A trigger can make rows much larger than they were.
            if (!RowList.IsFullBatch(kept.Count, bytes += kept[^1].Bytes)) continue;
            await ApplyAsync(kept).ConfigureAwait(false);
            (kept, bytes) = ([], 0);
        }

        return kept;
    }

    private async Task ApplyAsync(List<RowVersions> rows)
    {
        if (rows is []) return;
        if (Upsert is not null)
        {
            await Upsert.WriteAsync(rows, this).ConfigureAwait(false);
            return;
        }

        var written = await scope.RunAsync(_target, step => rows.ConvertAll(row =>
            row.Old is null ? step.Insert(step.Completed(row.New!.Value), isRead: Written is not null)
            : step.Change(row, operation.IsAction))).ConfigureAwait(false);
        await NoteWrittenAsync(written).ConfigureAwait(false);
    }
}
