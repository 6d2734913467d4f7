using System.Collections.Concurrent;
using System.Text.Json;

namespace Harper.Client;

/// <summary>
/// Collects writes to tables of one database. On every node they become visible together or not at all. Nothing is sent or locked before the commit.
/// </summary>
public sealed class HarperTransaction
{
    private readonly HarperClient _client;
    private List<TableWrite> _steps = [];
    private List<(string Database, ReadOnlyMemory<byte> Json)> _reads = [], _checks = [];
    private bool _allowsSkips;

    /// <summary>The records that were read, as the node gave them.</summary>
    private readonly ConcurrentDictionary<(string Table, string Key), JsonElement> _shown = [];

    internal HarperTransaction(HarperClient client) => _client = client;

    /// <summary><see cref="HarperClient.TransactAsync{TResult}"/> commits it.</summary>
    internal bool IsManaged { get; init; }

    internal bool HasOwnChecks => _checks.Count > 0;

    /// <summary>
    /// Reads a record as it is stored, without the writes that were collected. The commit fails if it has changed by then, or has come to exist.
    /// </summary>
    public async Task<T?> GetAsync<T>(ITable<T> table, object key, CancellationToken cancellation = default) where T : class
    {
        var binding = Bind(table);
        var found = await VersionedWrites.ReadAsync<T>(binding, key, cancellation, record => _shown[(table.Name, $"{key}")] = record).ConfigureAwait(false);
        lock (_reads) _reads.Add(CheckOf(binding, key, found?.Version));
        return found?.Record;
    }

    /// <summary>Lets the commit fail unless a record has a version, before the writes of this transaction.</summary>
    /// <param name="version">Null: there must be no record.</param>
    public HarperTransaction Check<T>(ITable<T> table, object key, string? version) where T : class
    {
        _checks.Add(CheckOf(Bind(table), key, version));
        return this;
    }

    public HarperTransaction Insert<T>(ITable<T> table, params IEnumerable<T> records) where T : class => Add(TableWrite.Insert(Bind(table), records));

    public HarperTransaction Upsert<T>(ITable<T> table, params IEnumerable<T> records) where T : class =>
        Add(TableWrite.Upsert(Bind(table), records, shownOf: key => _shown.GetValueOrDefault((table.Name, $"{key}"))));

    public HarperTransaction Update<T>(ITable<T> table, object key, Action<Patch<T>> change) where T : class => Add(TableWrite.Update(Bind(table), key, change));

    public HarperTransaction Delete<T>(ITable<T> table, object key) where T : class => Add(TableWrite.Delete(Bind(table), [key]));

    /// <summary>Adds a message, which listeners get only if the transaction is committed.</summary>
    public HarperTransaction Publish<T, TValue>(ITable<T> table, object? key, TValue message) where T : class =>
        Add(TableWrite.Publish(Bind(table), key, message));

    /// <summary>Lets every step pass over keys that an insert finds taken, or that an update or a delete does not find. The results name them.</summary>
    public HarperTransaction AllowSkips()
    {
        _allowsSkips = true;
        return this;
    }

    /// <summary>Sends the writes, and gives a result for each step.</summary>
    /// <exception cref="HarperException">
    /// 409: an insert found its key taken, or an update or a delete found no record.
    /// 412: a record that was read or checked has changed. Nothing was written.
    /// </exception>
    public Task<IReadOnlyList<WriteResult>> CommitAsync(CancellationToken cancellation = default) =>
        IsManaged ? throw new InvalidOperationException("TransactAsync commits when its code has ended: leave CommitAsync out") : SendAsync(cancellation);

    internal async Task<IReadOnlyList<WriteResult>> SendAsync(CancellationToken cancellation)
    {
        var (steps, checks) = (new List<TableWrite>(_steps.Count), _reads.Concat(_checks).ToList());
        if (_steps.Count + checks.Count == 0) return [];
        foreach (var step in _steps) steps.Add(await step.PrepareAsync(cancellation).ConfigureAwait(false));
        var answer = await _client.WriteAsync(
            json =>
            {
                json.WriteString("operation", "transaction");
                json.WriteString("database", steps.Count > 0 ? steps[0].Table.Database : checks[0].Database);
                if (_allowsSkips) json.WriteBoolean("allow_skips", true);
                json.WriteStartArray("operations");
                foreach (var check in checks) json.WriteRawValue(check.Json.Span, skipInputValidation: true);
                foreach (var step in steps) json.WriteRawValue(step.Json.Span, skipInputValidation: true);
                json.WriteEndArray();
            },
            cancellation).ConfigureAwait(false);
        (_steps, _reads, _checks) = ([], [], []);
        WriteResult[] results =
            [.. steps.Zip(answer.GetProperty("results").EnumerateArray().Skip(checks.Count), (step, result) => step.ResultOf(result))];
        return _allowsSkips || results.SelectMany(result => result.Skipped).FirstOrDefault() is not { } skipped
            ? results
            : throw new HarperException(500, $"The node has skipped the key '{skipped}' and committed the other writes, as its version does: upgrade it");
    }

    /// <summary>Asks whether the records are still as they were read, and writes nothing. Null: they are.</summary>
    internal async Task<HarperException?> FindStaleReadAsync(CancellationToken cancellation)
    {
        try
        {
            await new HarperTransaction(_client) { _reads = _reads }.SendAsync(cancellation).ConfigureAwait(false);
            return null;
        }
        catch (HarperException refusal) when (!refusal.IsTransient)
        {
            return refusal.Status == 412 ? refusal : null;
        }
    }

    private static (string Database, ReadOnlyMemory<byte> Json) CheckOf(
        TableBinding table, object key, string? version) => (table.Database, RecordJson.Object(json =>
    {
        table.WriteHead("check", json);
        table.WriteId(key, json);
        json.WriteString("version", version);
    }));

    private TableBinding Bind<T>(ITable<T> table) where T : class => TableBinding.Of<T>(_client, table.Name, table.Database);

    /// <summary>The records become JSON now, because the program may change its objects before it commits.</summary>
    private HarperTransaction Add(TableWrite write)
    {
        _steps.Add(write.Frozen());
        return this;
    }
}
