using System.Security.Cryptography;
using System.Text;

namespace Harper.Migrate;

/// <summary>Collects the changes of one table, and writes their net effect with a few statements.</summary>
internal sealed class TableWriter(Session target, Table table)
{
    /// <summary>A node accepts messages of 4 MiB, and the last row of a statement can exceed this.</summary>
    private const int ParameterBytes = 3 << 20;

    private const int MaxUpdatedRowBytes = 64 << 10, HashesPerStatement = 10_000;

    /// <summary>A node looks up so many keys of a join one by one, and scans the table for more.</summary>
    private const int MaxSoughtKeys = 4000;

    /// <summary>A node writes a statement with more rows without locking each, which outweighs that scan.</summary>
    private const int MaxBufferedRows = 10_000;

    /// <summary>A function takes at most 100 arguments.</summary>
    private const int MaxArguments = 90;

    private readonly NetChanges _changes = new(table);

    public int Count => _changes.Count;

    private IEnumerable<Column> KeyColumns => table.Key.Select(index => table.Columns[index]);

    public async ValueTask AddAsync(Change.Row change)
    {
        if (change is { Unchanged.Length: > 0, Old: { } old, New: { } row })
        {
            var former = _changes.Find(old) ?? await ReadAsync(old);
            foreach (var index in change.Unchanged) row[index] = former[index];
        }

        if (change.Old is not null) _changes.Delete(change.Old);
        if (change.New is not null) _changes.Insert(change.New);
    }

    public async Task WriteAsync()
    {
        if (table.AllowsUpdates && table.Columns.Length <= MaxArguments)
            await ExecuteAsync(UpdateStatement(), _changes.TakeUpdates(row => BytesOf(row) <= MaxUpdatedRowBytes));
        if (_changes.Deleted.Any()) await (table.Key.Length > 0 ? ExecuteAsync(DeleteStatement(), _changes.Deleted.Select(table.KeyOf)) : DeleteByValueAsync());
        if (_changes.Inserted.Any()) await target.CopyInAsync(table, SqlText.CopyBlocks(_changes.Inserted).ToAsyncEnumerable());
    }

    private static string?[] ValuesAt(int index, IEnumerable<string?[]> rows) => [.. rows.Select(row => row[index])];

    private static int BytesOf(string?[] row) => row.Sum(value => sizeof(int) + Encoding.UTF8.GetByteCount(value ?? ""));

    private static IEnumerable<List<string?[]>> Chunks(List<string?[]> rows)
    {
        var maxRows = rows.Count > MaxBufferedRows ? rows.Count : MaxSoughtKeys;
        var (chunk, bytes) = (new List<string?[]>(), 0);
        foreach (var row in rows)
        {
            chunk.Add(row);
            if ((bytes += BytesOf(row)) < ParameterBytes && chunk.Count < maxRows) continue;
            yield return chunk;
            (chunk, bytes) = ([], 0);
        }

        if (chunk.Count > 0) yield return chunk;
    }

    private static string HashOf(string?[] row) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('|', row.Take(MaxArguments).OfType<string>()))));

    private async Task<string?[]> ReadAsync(string?[] old)
    {
        var conditions = KeyColumns.Select((column, index) => $"{column.Sql} = ${index + 1}::{column.Type}");
        var query = $"SELECT {SqlText.List(table.Columns)} FROM {table.Name} WHERE {string.Join(" AND ", conditions)}";
        return await target.StreamAsync(query, [.. table.KeyOf(old).OfType<string>()]).SingleOrDefaultAsync() ?? throw MigrationException.MissingRow(table);
    }

    /// <summary>Passes an array for each column to a statement, which must find every row.</summary>
    private async Task ExecuteAsync(string statement, IEnumerable<string?[]> rows)
    {
        foreach (var chunk in Chunks([.. rows]))
        {
            var found = await target.ExecuteAsync(statement, [.. chunk[0].Select((_, index) => ValuesAt(index, chunk))]);
            if (found != chunk.Count) throw MigrationException.MissingRow(table);
        }
    }

    private string UpdateStatement()
    {
        var assignments = table.Columns.Where(column => !column.IsKey).Select(column => $"{column.Sql} = k.{column.Sql}::{column.Type}");
        return $"UPDATE {table.Name} t SET {string.Join(", ", assignments)} FROM {JoinedArrays(table.Columns)}";
    }

    private string DeleteStatement() => $"DELETE FROM {table.Name} t USING {JoinedArrays([.. KeyColumns])}";

    private string JoinedArrays(Column[] columns)
    {
        var arrays = string.Join(", ", columns.Select((_, index) => $"${index + 1}"));
        var conditions = string.Join(" AND ", KeyColumns.Select(column => $"t.{column.Sql} = k.{column.Sql}::{column.Type}"));
        return $"unnest({arrays}) k ({SqlText.List(columns)}) WHERE {conditions}";
    }

    private async Task DeleteByValueAsync()
    {
        foreach (var rows in _changes.Deleted.ToList().Chunk(HashesPerStatement)) await DeleteByValueAsync(rows);
        if (_changes.Deleted.Any()) throw MigrationException.MissingRow(table);
    }

    /// <summary>Rows are matched by their text, because json has no equality, and that of other types ignores differences such as 1.0 and 1.00.</summary>
    private async Task DeleteByValueAsync(string?[][] rows)
    {
        List<string> conditions = [];
        List<object> parameters = [];

        // These conditions are redundant, but can use an index.
        foreach (var (index, column) in table.Columns.Index().Where(entry => entry.Item.Type is "integer" or "bigint" or "uuid").Take(4))
        {
            var values = ValuesAt(index, rows);
            if (Array.Exists(values, value => value is null)) continue;
            parameters.Add(values);
            conditions.Add($"{column.Sql} = ANY (${parameters.Count}::{column.Type}[])");
        }

        parameters.Add(rows.Select(HashOf).ToArray());
        conditions.Add($"encode(digest(concat_ws('|', {SqlText.List(table.Columns.Take(MaxArguments))}), 'sha256'), 'hex') = ANY (${parameters.Count})");
        var statement = $"DELETE FROM {table.Name} WHERE {string.Join(" AND ", conditions)} RETURNING {SqlText.List(table.Columns)}";
        await foreach (var row in target.StreamAsync(statement, [.. parameters])) _changes.ConfirmDeleted(row);
    }
}
