namespace Harper.Client;

/// <summary>
/// Collects writes to tables of one database. On every node they become visible together or not at all. Nothing is sent or locked before the commit.
/// </summary>
public sealed class HarperTransaction
{
    private readonly HarperClient _client;
    private List<(TableWrite Write, ReadOnlyMemory<byte> Json)> _steps = [];
    private bool _allowsSkips;

    internal HarperTransaction(HarperClient client) => _client = client;

    public HarperTransaction Insert<T>(ITable<T> table, params IEnumerable<T> records) where T : class => Add(TableWrite.Insert(Bind(table), records));

    public HarperTransaction Upsert<T>(ITable<T> table, params IEnumerable<T> records) where T : class => Add(TableWrite.Upsert(Bind(table), records));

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
    /// <exception cref="HarperException">409: an insert found its key taken, or an update or a delete found no record. Nothing was written.</exception>
    public async Task<IReadOnlyList<WriteResult>> CommitAsync(CancellationToken cancellation = default)
    {
        var steps = _steps;
        if (steps.Count == 0) return [];
        foreach (var step in steps) await step.Write.CheckAsync(cancellation).ConfigureAwait(false);
        var answer = await _client.WriteAsync(
            json =>
            {
                json.WriteString("operation", "transaction");
                json.WriteString("database", steps[0].Write.Table.Database);
                if (_allowsSkips) json.WriteBoolean("allow_skips", true);
                json.WriteStartArray("operations");
                foreach (var step in steps) json.WriteRawValue(step.Json.Span, skipInputValidation: true);
                json.WriteEndArray();
            },
            cancellation).ConfigureAwait(false);
        _steps = [];
        WriteResult[] results = [.. steps.Zip(answer.GetProperty("results").EnumerateArray(), (step, result) => step.Write.ResultOf(result))];
        return _allowsSkips || results.SelectMany(result => result.Skipped).FirstOrDefault() is not { } skipped
            ? results
            : throw new HarperException(500, $"The node has skipped the key '{skipped}' and committed the other writes, as its version does: upgrade it");
    }

    private TableBinding Bind<T>(ITable<T> table) where T : class => TableBinding.Of<T>(_client, table.Name, table.Database);

    /// <summary>The records become JSON now, because the program may change its objects before it commits.</summary>
    private HarperTransaction Add(TableWrite write)
    {
        _steps.Add((write, RecordJson.Object(write.Write)));
        return this;
    }
}
