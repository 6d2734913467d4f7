using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Sql.Running;

/// <summary>Works out the records that a statement writes.</summary>
internal static class WriteRows
{
    /// <summary>What a condition with its tag takes until the commit.</summary>
    private const int ConditionBytes = 200;

    public static async IAsyncEnumerable<SqlWrite> InsertsAsync(InsertStatement insert, SelectPlan? query, WrittenDecimals decimals, SqlRun run)
    {
        if (query is not null && query.Names.Length != insert.Columns.Count)
            throw run.Text.Invalid(insert.Query!.Items[0].Value.At, $"expected {insert.Columns.Count} values, one for each column, but found {query.Names.Length}");
        var (binder, formulas) = (new ColumnBinder(run), new Formulas(run));
        var rows = query is not null ? SelectRows.Of(query, run)
            : insert.Rows.Select(row => SelectRows.Project(formulas.Of(row.Select(value => value is Literal ? value : binder.Bind(value))), [], run)).ToAsyncEnumerable();
        var number = 0;
        await foreach (var row in rows.ConfigureAwait(false))
        {
            await run.NextRowAsync().ConfigureAwait(false);
            yield return new SqlWrite(null, RecordOf(insert, decimals.Settled(row, query is null ? insert.Rows[number++] : null), run), null);
        }
    }

    public static async IAsyncEnumerable<SqlWrite> ChangesAsync(ChangeStatement change, SelectPlan plan, WrittenDecimals decimals, SqlRun run)
    {
        if (plan.Final is { } final) plan = await final().ConfigureAwait(false);
        var table = plan.Tables[0].Table.Definition;
        ImmutableArray<string> read = [.. plan.Tables[0].Table.Slots.Keys.Where(name => name != table.PrimaryKey)];
        // A computed attribute may depend on any other.
        var seen = read.Any(name => table.Find(name) is null) ? default(ImmutableArray<string>?) : read;
        var setKey = change.Columns.IndexOf(table.PrimaryKey);
        var left = plan.Limit;
        var (cells, newValues) = (new Cell[plan.Width + 1], Array.ConvertAll(plan.Values, value => value.General));
        var rows = new TableRows(plan.Tables[0], cells, run);
        var found = RowFlow.BoxedAsync(rows.Search(plan.Tables[0].Query), cells, plan.Width);
        await foreach (var row in (plan.AfterJoins?.Invoke(found) ?? found).ConfigureAwait(false))
        {
            if (!Formulas.Holds(plan.Filter?.General, row)) continue;
            if (left-- == 0) yield break;
            var key = new RecordKey(rows.Record.Key.Bytes.ToArray());
            var values = SelectRows.Project(newValues, row, run);
            if (setKey >= 0 && !Names(values[setKey], key, table.KeyType))
                throw run.Text.Invalid(change.Values[setKey].At, $"the primary key {table.PrimaryKey} cannot be changed: insert a new record and delete the old one");
            run.Hold(ConditionBytes);
            yield return new SqlWrite(
                new KeyName(key), values.Length == 0 ? default : RecordOf(change, decimals.Settled(values), run),
                read.IsEmpty ? null : new WriteCondition { Match = [RecordTag.Of(rows.Record.Record, seen)], Seen = seen });
        }
    }

    private static bool Names(object? value, RecordKey key, string? type)
    {
        try
        {
            return KeyName.Of(SqlCodec.Encode(value), type).Names(key, type);
        }
        catch (KeyFormatException)
        {
            return false;
        }
    }

    private static ReadOnlyMemory<byte> RecordOf(WriteStatement statement, object?[] values, SqlRun run)
    {
        var record = new SqlObject();
        foreach (var (index, column) in statement.Columns.Index())
        {
            if (SqlCodec.HasBlob(values[index]))
                throw run.Text.Invalid(statement.Table.At, $"a blob cannot be copied into {column} by SQL: export a search for the key and the blob "
                    + $"as CSV with export_local, and load that file with 'action': 'upsert' and 'columns' that rename the blob to {column}");
            record[column] = values[index];
        }
        return SqlCodec.ToJson(record, exact: true);
    }
}
