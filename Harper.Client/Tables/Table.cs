namespace Harper.Client;

/// <inheritdoc cref="ITable{T}"/>
public sealed class Table<T>(HarperClient client, string? name = null, string? database = null)
    : Query<T>(TableBinding.Of<T>(client, name, database), Search.Everything), ITable<T> where T : class
{
    public string Database => Binding.Database;

    public string Name => Binding.Name;

    internal TableBinding Bound => Binding;

    public async Task<T?> GetAsync(object key, CancellationToken cancellation = default) =>
        await GetManyAsync([key], cancellation).SingleOrDefaultAsync(cancellation).ConfigureAwait(false);

    public IAsyncEnumerable<T> GetManyAsync<TKey>(IEnumerable<TKey> keys, CancellationToken cancellation = default) where TKey : notnull
    {
        var search = RecordJson.Object(json =>
        {
            Binding.WriteSearchHead("search_by_id", json);
            Binding.WriteKeys(keys, json);
        });
        return Binding.ReadAsync<T>(search, cancellation);
    }

    public async Task<WriteResult> InsertAsync(T record, CancellationToken cancellation = default)
    {
        var result = await RunAsync(TableWrite.Insert(Binding, [record]), cancellation).ConfigureAwait(false);
        if (result.Skipped is not [var taken]) return result;
        var remedy = ZeroKeys.IsZero(taken) ? ". For a new key, mark the property with [DatabaseGenerated(DatabaseGeneratedOption.Identity)]" : "";
        throw new HarperException(409, $"{Binding} has a record with the key '{taken}': UpsertAsync overwrites it{remedy}");
    }

    public Task<WriteResult> InsertAsync(IEnumerable<T> records, CancellationToken cancellation = default) => RunAsync(TableWrite.Insert(Binding, records), cancellation);

    public Task<WriteResult> UpsertAsync(T record, CancellationToken cancellation = default) => RunAsync(TableWrite.Upsert(Binding, [record]), cancellation);

    public Task<WriteResult> UpsertAsync(IEnumerable<T> records, CancellationToken cancellation = default) => RunAsync(TableWrite.Upsert(Binding, records), cancellation);

    public async Task<bool> UpdateAsync(object key, Action<Patch<T>> change, CancellationToken cancellation = default) =>
        (await RunAsync(TableWrite.Update(Binding, key, change), cancellation).ConfigureAwait(false)).Skipped.Count == 0;

    public async Task<bool> DeleteAsync(object key, CancellationToken cancellation = default) =>
        (await DeleteManyAsync([key], cancellation).ConfigureAwait(false)).Skipped.Count == 0;

    public Task<WriteResult> DeleteManyAsync<TKey>(IEnumerable<TKey> keys, CancellationToken cancellation = default) where TKey : notnull =>
        RunAsync(TableWrite.Delete(Binding, keys), cancellation);

    public Task PublishAsync<TValue>(object? key, TValue message, CancellationToken cancellation = default) =>
        Binding.Client.WriteAsync(TableWrite.Publish(Binding, key, message).Write, cancellation);

    public Task<IAsyncEnumerable<Message<TValue>>> ListenAsync<TValue>(
        object? key = null, string? after = null, int previousCount = 0, CancellationToken cancellation = default) =>
        new Listener(Binding, key).OpenAsync<TValue>(after, previousCount, cancellation);

    private async Task<WriteResult> RunAsync(TableWrite write, CancellationToken cancellation)
    {
        var prepared = await write.PrepareAsync(cancellation).ConfigureAwait(false);
        return prepared.ResultOf(await Binding.Client.WriteAsync(prepared.Write, cancellation).ConfigureAwait(false));
    }
}
