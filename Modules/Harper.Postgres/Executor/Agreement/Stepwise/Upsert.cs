using Harper.Core.Keys;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Inserts rows or takes the action of ON CONFLICT, in the order in which the rows were proposed.</summary>
/// <param name="updates">Null for DO NOTHING.</param>
internal sealed class Upsert(StepScope scope, WriteLowering plan, StatementQueries queries, TableWriter? updates)
{
    public bool IsRowByRow => updates?.IsRowByRow == true;

    public async Task WriteAsync(List<RowVersions> proposed, TableWriter inserts)
    {
        var target = inserts.Operation.Target;
        var rows = await scope.RunAsync(target, step => proposed.ConvertAll(row => row with { New = step.WithDefaults(row.New!.Value) }))
            .ConfigureAwait(false);
        while (rows is not [])
        {
            var run = await scope.RunAsync(target, step => NextRun(step, target, rows, inserts.IsRowByRow)).ConfigureAwait(false);
            rows.RemoveRange(0, run.Consumed);
            await inserts.NoteWrittenAsync(run.Inserted).ConfigureAwait(false);
            if (run.Conflicts is []) continue;
            await updates!.WriteAsync(await queries.UpdatesOfAsync(plan, target, run.Conflicts).ConfigureAwait(false)).ConfigureAwait(false);
        }
    }

    /// <summary>Inserts the first rows, and locks the conflicting rows of those that follow, up to the next one that could be inserted.</summary>
    private Run NextRun(WriteStep step, WriteTarget target, List<RowVersions> rows, bool hasFired)
    {
        var declared = new DeclaredRecords(plan, step.Constraints, scope.Session.Caller);
        var (inserted, conflicts) = (new List<RowVersions>(), new List<RowAtHand>());
        var (keys, consumed, bytes) = (new HashSet<RecordKey>(), 0, 0L);
        for (; consumed < rows.Count && !RowList.IsFullBatch(0, bytes); consumed++)
        {
            var row = step.Completed(rows[consumed].New!.Value);
            if (declared.ObstacleTo(row) is not { } obstacle)
            {
                if (conflicts is not []) break;
                inserted.Add(step.Insert(row, isRead: plan.Returning is not null || plan.Change is not null));
                keys.Add(target.KeyOf(row));
                continue;
            }

            step.CheckProposed(row, hasFired);
            if (updates is null) continue;

            // Only the update of an earlier conflict shows whether this row meets the same one a second time.
            var key = target.KeyOf(obstacle);
            if (!keys.Add(key) || (consumed > 0 && scope.HasWritten(target, key))) break;
            if (scope.HasWritten(target, key)) throw PgError.Of("21000", "ON CONFLICT DO UPDATE command cannot affect row a second time");
            conflicts.Add(new RowAtHand(step.Rows.Detached(obstacle), [.. plan.Excluded.Select(column => plan.Table.ValueOf(row, column.Name))]));
            bytes += conflicts[^1].Record.Values.Length;
        }

        return new Run(consumed, inserted, conflicts);
    }

    private sealed record Run(int Consumed, List<RowVersions> Inserted, List<RowAtHand> Conflicts);
}
