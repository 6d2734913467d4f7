namespace Harper.Client;

/// <summary>
/// Collects writes to tables of one database. On every node they become visible together or not at all. Nothing is sent or locked before the commit.
/// </summary>
public sealed class HarperTransaction
{
    private readonly HarperClient _client;
    private List<(TableWrite Write, ReadOnlyMemory<byte> Json)> _steps = [];

    internal HarperTransaction(HarperClient client) => _client = client;

    public HarperTransaction Insert<T>(ITable<T> table, params IEnumerable<T> records) where T : class => Add(TableWrite.Insert(Bind(table), records));

    public HarperTransaction Upsert<T>(ITable<T> table, params IEnumerable<T> records) where T : class => Add(TableWrite.Upsert(Bind(table), records));

    public HarperTransaction Update<T>(ITable<T> table, object key, Action<Patch<T>> change) where T : class => Add(TableWrite.Update(Bind(table), key, change));

    public HarperTransaction Delete<T>(ITable<T> table, object key) where T : class => Add(TableWrite.Delete(Bind(table), [key]));

    /// <summary>Sends the writes, and gives a result for each step. A key that a step skips does not stop the others.</summary>
    public async Task<IReadOnlyList<WriteResult>> CommitAsync(CancellationToken cancellation = default)
    {
        var steps = _steps;
        if (steps.Count == 0) return [];
        var answer = await _client.WriteAsync(
            json =>
            {
                json.WriteString("operation", "transaction");
                json.WriteString("database", steps[0].Write.Table.Database);
                json.WriteStartArray("operations");
                foreach (var step in steps) json.WriteRawValue(step.Json.Span, skipInputValidation: true);
                json.WriteEndArray();
            },
            cancellation).ConfigureAwait(false);
        _steps = [];
        return [.. steps.Zip(answer.GetProperty("results").EnumerateArray(), (step, result) => step.Write.ResultOf(result))];
    }

    private TableBinding Bind<T>(ITable<T> table) where T : class => TableBinding.Of<T>(_client, table.Name, table.Database);

    /// <summary>The records become JSON now, because the program may change its objects before it commits.</summary>
    private HarperTransaction Add(TableWrite write)
    {
        _steps.Add((write, RecordJson.Object(write.Write)));
        return this;
    }
}
