using System.Text.Json;

namespace Harper.Client;

/// <summary>A record as it was read.</summary>
/// <param name="version">Names its content, and is the same on every node. It is the record's <c>ETag</c> without the quotes.</param>
public sealed class Versioned<T>(T record, string version) where T : class
{
    public T Record { get; } = record;

    public string Version { get; } = version;
}

/// <summary>
/// Writes that depend on what was read. The node that is asked judges them, so on an ordinary table they hold against the writes that it has. On a table with
/// <c>consistency: "cluster"</c> they hold against all.
/// </summary>
public static class VersionedWrites
{
    /// <summary>The record with a key, and its version; null: there is none.</summary>
    public static Task<Versioned<T>?> GetVersionedAsync<T>(this ITable<T> table, object key, CancellationToken cancellation = default) where T : class =>
        ReadAsync<T>(Own(table), key, cancellation);

    /// <summary>Overwrites the properties of a record if it still has the version; false: it has not, and nothing was written.</summary>
    public static Task<bool> TryUpsertAsync<T>(this ITable<T> table, T record, string version, CancellationToken cancellation = default) where T : class =>
        TryAsync(Checked(table, KeyOf(table, record), version).Upsert(table, record), cancellation);

    /// <summary>Changes some properties of a record if it still has the version; false: it has not, and nothing was written.</summary>
    public static Task<bool> TryUpdateAsync<T>(
        this ITable<T> table, object key, string version, Action<Patch<T>> change, CancellationToken cancellation = default)
        where T : class => TryAsync(Checked(table, key, version).Update(table, key, change), cancellation);

    /// <summary>Deletes a record if it still has the version; false: it has not, and nothing was deleted.</summary>
    public static Task<bool> TryDeleteAsync<T>(this ITable<T> table, object key, string version, CancellationToken cancellation = default) where T : class =>
        TryAsync(Checked(table, key, version).Delete(table, key), cancellation);

    /// <summary>
    /// Reads a record and writes what a function makes of it. If the record has changed meanwhile, it is read and the function is called again.
    /// </summary>
    /// <returns>The record that was written; null: there is none with the key.</returns>
    /// <exception cref="HarperException">409: other writes kept changing the record.</exception>
    public static Task<T?> ModifyAsync<T>(this ITable<T> table, object key, Func<T, T> change, CancellationToken cancellation = default) where T : class =>
        Own(table).Client.TransactAsync(
            async transaction =>
            {
                if (await transaction.GetAsync(table, key, cancellation).ConfigureAwait(false) is not { } record) return null;
                var (before, changed) = (KeyOf(table, record), change(record));
                if (!before.Equals(KeyOf(table, changed)))
                    throw new InvalidOperationException("ModifyAsync cannot change the key: insert and delete in TransactAsync");
                transaction.Upsert(table, changed);
                return changed;
            },
            cancellation);

    internal static async Task<Versioned<T>?> ReadAsync<T>(TableBinding table, object key, CancellationToken cancellation, Action<JsonElement>? onRead = null)
        where T : class
    {
        var search = RecordJson.Object(json =>
        {
            table.WriteSearchHead("search_by_id", json);
            json.WriteBoolean("versions", true);
            table.WriteKeys([key], json);
        });
        var answer = await table.Client.RunAsync(search, isRepeatable: true, cancellation).ConfigureAwait(false);
        if (answer.GetArrayLength() == 0) return null;
        if (!answer[0].TryGetProperty("version", out var version) || !answer[0].TryGetProperty("record", out var record) || answer[0].GetPropertyCount() != 2)
            throw new NotSupportedException("This node is too old to give the versions of records");
        onRead?.Invoke(record);
        return new Versioned<T>(record.Deserialize(table.Client.Json.Info<T>())!, version.GetString()!);
    }

    private static HarperTransaction Checked<T>(ITable<T> table, object key, string version) where T : class =>
        Own(table).Client.BeginTransaction()
            .Check(table, key, version ?? throw new ArgumentNullException(nameof(version), "InsertAsync adds a record that must be new"));

    private static async Task<bool> TryAsync(HarperTransaction transaction, CancellationToken cancellation)
    {
        try
        {
            await transaction.CommitAsync(cancellation).ConfigureAwait(false);
            return true;
        }
        catch (HarperException changed) when (changed.Status == 412)
        {
            return false;
        }
    }

    private static object KeyOf<T>(ITable<T> table, T record) where T : class =>
        Own(table).Key.Get!(record) ?? throw new ArgumentException("The record has no key", nameof(record));

    private static TableBinding Own<T>(ITable<T> table) where T : class =>
        (table as Table<T>)?.Bound ?? throw new NotSupportedException("Only the tables of a HarperClient have versions");
}
