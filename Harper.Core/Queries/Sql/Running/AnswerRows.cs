using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Sql.Running;

/// <summary>Writes the rows of an answer as a JSON array, and calls back after each.</summary>
internal static class AnswerRows
{
    public static async ValueTask WriteAsync(SelectPlan plan, SqlRun run, Utf8JsonWriter json, Func<ValueTask> written)
    {
        while (plan.Final is { } final) plan = await final().ConfigureAwait(false);
        run.Notes?.Plan = plan;
        var select = new SelectRows(plan, run);
        if (run.Notes is not { } notes)
        {
            await WriteAsync(plan.Names, select.Rows(), select.Answer, json, written).ConfigureAwait(false);
            return;
        }
        foreach (var wait in select.Rows())
            if (wait is not null) await wait.ConfigureAwait(false);
        await WriteAsync(PlanSteps.AnalyzedColumns, PlanSteps.Analyzed(plan, notes), json, written).ConfigureAwait(false);
    }

    public static ValueTask WriteAsync(string[] names, IEnumerable<object?[]> boxed, Utf8JsonWriter json, Func<ValueTask> written)
    {
        var row = new Cell[names.Length];
        return WriteAsync(names, RowFlow.Unboxed(boxed.ToAsyncEnumerable(), row, RowFlow.Slots(names.Length)), row, json, written);
    }

    private static async ValueTask WriteAsync(string[] names, IEnumerable<Task?> rows, Cell[] row, Utf8JsonWriter json, Func<ValueTask> written)
    {
        var (shape, values) = (new Shape([.. names]), new ByteBuilder());
        json.WriteStartArray();
        foreach (var wait in rows)
        {
            if (wait is not null)
            {
                await wait.ConfigureAwait(false);
                continue;
            }
            values.Clear();
            for (var column = 0; column < names.Length; column++) CellCodec.Write(row[column], values);
            JsonRecordWriter.Write(new EncodedRecord(shape, values.WrittenMemory), json);
            await written().ConfigureAwait(false);
        }
        json.WriteEndArray();
    }
}
