using System.Data;
using Npgsql;
using NpgsqlTypes;

namespace Harper.Migrate;

/// <summary>A connection that returns all values as text. After a failure it is closed, which also ends its COPY and rolls back its transaction.</summary>
/// <param name="server">The source or the target, in words.</param>
internal sealed class Session(NpgsqlConnection connection, string server, CancellationToken cancellation) : IAsyncDisposable
{
    public const int BufferBytes = 64 << 10;

    /// <summary>A failed keepalive closes the connection in the background.</summary>
    public NpgsqlConnection Connection => connection.State == ConnectionState.Open
        ? connection
        : throw new MigrationException($"the connection to {server} was lost") { IsTransient = true };

    public CancellationToken Cancellation => cancellation;

    public async Task<int> ExecuteAsync(string sql, params object[] parameters)
    {
        await using var command = Command(sql, parameters);
        return await Failures.AtAsync(server, command.ExecuteNonQueryAsync(cancellation));
    }

    /// <summary>Begins a transaction with the settings that the statements of a dump expect.</summary>
    public Task BeginDdlAsync() => ExecuteAsync("BEGIN; SET LOCAL search_path = ''; SET LOCAL check_function_bodies = off");

    /// <summary>Npgsql would split the body of a standard SQL function at its semicolons, unless the statement has a parameter.</summary>
    public Task ExecuteDdlAsync(string sql) => sql.Contains("\n    BEGIN ATOMIC\n", StringComparison.Ordinal) ? ExecuteAsync(sql, 0) : ExecuteAsync(sql);

    public async IAsyncEnumerable<string?[]> StreamAsync(string sql, params object[] parameters)
    {
        await using var command = Command(sql, parameters);
        await using var reader = await Failures.AtAsync(server, command.ExecuteReaderAsync(cancellation));
        while (await Failures.AtAsync(server, reader.ReadAsync(cancellation)))
        {
            var row = new string?[reader.FieldCount];
            for (var index = 0; index < row.Length; index++) row[index] = reader.IsDBNull(index) ? null : reader.GetString(index);
            yield return row;
        }
    }

    /// <summary>Reads a small result, with an empty string for NULL.</summary>
    public async Task<List<string[]>> QueryAsync(string sql, params object[] parameters) =>
        await StreamAsync(sql, parameters).Select(row => Array.ConvertAll(row, value => value ?? "")).ToListAsync(cancellation);

    public async Task<List<string>> ColumnAsync(string sql, params object[] parameters) => (await QueryAsync(sql, parameters)).ConvertAll(row => row[0]);

    public async Task<string> ValueAsync(string sql, params object[] parameters) => (await ColumnAsync(sql, parameters)).FirstOrDefault("");

    public async Task<bool> IsTrueAsync(string sql, params object[] parameters) => await ValueAsync(sql, parameters) == "t";

    /// <summary>Zero if the query returns no value.</summary>
    public async Task<ulong> LsnAsync(string sql, params object[] parameters) =>
        await ValueAsync(sql, parameters) is { Length: > 0 } text ? (ulong)NpgsqlLogSequenceNumber.Parse(text) : 0;

    /// <summary>Each block is valid until the next is read.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> CopyOutAsync(Table table, Column[] columns)
    {
        var sql = $"COPY (SELECT {SqlText.List(columns)} FROM {table.Name}) TO STDOUT";
        var reader = await Failures.AtAsync(server, Connection.BeginTextExportAsync(sql, cancellation));
        var buffer = new byte[BufferBytes];
        while (await Failures.AtAsync(server, FillAsync()) is > 0 and var length)
            yield return buffer.AsMemory(0, length);

        // Disposing after a failure would read the rest of the table.
        await reader.BaseStream.DisposeAsync();

        Task<int> FillAsync() => reader.BaseStream.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation).AsTask();
    }

    public async Task CopyInAsync(Table table, IAsyncEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        var writer = await Failures.AtAsync(server, Connection.BeginTextImportAsync(table.CopyFrom, cancellation));
        await foreach (var block in blocks)
        {
            // Each write can become one message, and a node limits their size.
            for (var start = 0; start < block.Length; start += BufferBytes)
            {
                var piece = block.Slice(start, Math.Min(BufferBytes, block.Length - start));
                await Failures.AtAsync(server, writer.BaseStream.WriteAsync(piece, cancellation).AsTask());
            }
        }

        // Disposing after a failure would complete the COPY.
        await Failures.AtAsync(server, writer.BaseStream.DisposeAsync().AsTask());
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await connection.DisposeAsync();
        }
        catch (Exception failure) when (Failures.IsExpected(failure) || failure is InvalidOperationException)
        {
            // This must not hide the failure that broke the connection.
        }
    }

    private NpgsqlCommand Command(string sql, object[] parameters)
    {
        var command = new NpgsqlCommand(sql, Connection) { AllResultTypesAreUnknown = true };
        foreach (var value in parameters) command.Parameters.Add(new NpgsqlParameter { Value = value });
        return command;
    }
}
