namespace Harper.Client;

/// <summary>A table whose records are of one type, and the query for all of them. Each write is one transaction.</summary>
public interface ITable<T> : IQuery<T> where T : class
{
    string Database { get; }

    string Name { get; }

    /// <summary>The record with a key; null: there is none.</summary>
    Task<T?> GetAsync(object key, CancellationToken cancellation = default);

    /// <summary>The records with these keys, in their order. Missing ones are left out.</summary>
    IAsyncEnumerable<T> GetManyAsync<TKey>(IEnumerable<TKey> keys, CancellationToken cancellation = default) where TKey : notnull;

    /// <summary>Adds a record. One whose key is null or was left unset gets a new key, which is written into it if it has a setter.</summary>
    /// <exception cref="HarperException">409: the key is taken.</exception>
    Task<WriteResult> InsertAsync(T record, CancellationToken cancellation = default);

    /// <summary>Adds records. Those whose keys are taken are skipped, and the result names them.</summary>
    Task<WriteResult> InsertAsync(IEnumerable<T> records, CancellationToken cancellation = default);

    /// <summary>
    /// Adds the record, or overwrites its properties. Stored attributes stay that the type does not know, or that its JSON leaves out.
    /// A key that was left unset is replaced as in an insert, unless the table has a record with that 0 or empty GUID.
    /// </summary>
    Task<WriteResult> UpsertAsync(T record, CancellationToken cancellation = default);

    /// <inheritdoc cref="UpsertAsync(T, CancellationToken)"/>
    Task<WriteResult> UpsertAsync(IEnumerable<T> records, CancellationToken cancellation = default);

    /// <summary>Changes some properties of a record; false: there is no such record.</summary>
    Task<bool> UpdateAsync(object key, Action<Patch<T>> change, CancellationToken cancellation = default);

    /// <summary>False: there was no such record.</summary>
    Task<bool> DeleteAsync(object key, CancellationToken cancellation = default);

    Task<WriteResult> DeleteManyAsync<TKey>(IEnumerable<TKey> keys, CancellationToken cancellation = default) where TKey : notnull;

    /// <summary>Sends a message to the listeners on every node. It is on the node's disk when the task ends, and changes no record.</summary>
    /// <param name="key">Null: the table itself.</param>
    /// <param name="message">Any value. An object is checked like a record of the table; <see cref="MessageBytes"/> go as they are.</param>
    Task PublishAsync<TValue>(object? key, TValue message, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} has no messages");

    /// <summary>
    /// The messages that are published on any node once the task has ended, each once and in the order of its publisher. When the connection is lost, they go
    /// on where they were, at another node if need be.
    /// </summary>
    /// <param name="key">Null: all keys, and the table itself.</param>
    /// <param name="after">The <see cref="Message{TValue}.Place"/> that an earlier listener had reached.</param>
    /// <param name="previousCount">So many of the last messages come first.</param>
    Task<IAsyncEnumerable<Message<TValue>>> ListenAsync<TValue>(
        object? key = null, string? after = null, int previousCount = 0, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} has no messages");
}

/// <summary>The keys of a write, of the type of the key's property.</summary>
/// <param name="Skipped">Keys that an insert found taken, or that an update or a delete did not find.</param>
public sealed record WriteResult(IReadOnlyList<object> Written, IReadOnlyList<object> Skipped);
