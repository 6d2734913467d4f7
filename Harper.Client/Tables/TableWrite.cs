using System.Text.Json;

namespace Harper.Client;

/// <summary>A write to one table: an operation of its own, or a step of a transaction.</summary>
/// <param name="WrittenKeys">The field of the answer that lists the keys that were written.</param>
internal sealed record TableWrite(TableBinding Table, string Operation, string WrittenKeys, Action<Utf8JsonWriter> WriteItems)
{
    private NewKeys? NewKeys { get; init; }

    /// <summary>The write that takes this one's place if the table has a record with that key, which is 0 or the empty GUID.</summary>
    private (object Key, TableWrite Write)? IfStored { get; init; }

    /// <summary>The operation as it was when <see cref="Frozen"/> was called; empty before.</summary>
    public ReadOnlyMemory<byte> Json { get; private init; }

    public static TableWrite Insert<T>(TableBinding table, IEnumerable<T> records) => Whole(table, "insert", "inserted_hashes", records);

    public static TableWrite Upsert<T>(TableBinding table, IEnumerable<T> records, Func<object?, JsonElement>? shownOf = null) =>
        Whole(table, "upsert", "upserted_hashes", records, shownOf);

    public static TableWrite Delete<TKey>(TableBinding table, IEnumerable<TKey> keys) => new(table, "delete", "deleted_hashes", json => table.WriteKeys(keys, json));

    public static TableWrite Update<T>(TableBinding table, object key, Action<Patch<T>> change)
    {
        var patch = new Patch<T>(table, key);
        change(patch);
        return new TableWrite(table, "update", "update_hashes", Records(table, [patch.Attributes]));
    }

    public static TableWrite Publish<TValue>(TableBinding table, object? key, TValue message) => new(table, "publish", "published_hashes", json =>
    {
        json.WriteStartArray("messages");
        json.WriteStartObject();
        table.WriteId(key, json);
        if (message is MessageBytes bytes)
        {
            json.WriteBase64String("base64", bytes.Data.Span);
            json.WriteString("content_type", bytes.ContentType);
        }
        else
        {
            json.WritePropertyName("value");
            JsonSerializer.Serialize(json, message, table.Client.Json.Info<TValue>());
        }
        json.WriteEndObject();
        json.WriteEndArray();
    });

    public void Write(Utf8JsonWriter json)
    {
        Table.WriteHead(Operation, json);
        WriteItems(json);
    }

    /// <summary>Makes the <see cref="Json"/> now, so that later changes of the program's objects do not count.</summary>
    public TableWrite Frozen() => this with
    {
        Json = RecordJson.Object(Write),
        IfStored = IfStored is var (key, other) ? (key, other.Frozen()) : null,
    };

    /// <summary>Asks the node what the keys depend on, and gives the write that is to be sent.</summary>
    public async ValueTask<TableWrite> PrepareAsync(CancellationToken cancellation)
    {
        if (IfStored is var (key, other) && await ZeroKeys.IsStoredAsync(Table, key, cancellation).ConfigureAwait(false))
        {
            Table.Client.Options.Notify(ZeroKeys.Notice(Table, key));
            return other;
        }
        if (NewKeys is not null) await NewKeys.CheckAsync(cancellation).ConfigureAwait(false);
        return this;
    }

    /// <summary>Reads the answer, and gives the records the keys that were made for them.</summary>
    public WriteResult ResultOf(JsonElement answer)
    {
        var result = new WriteResult(Keys(answer, WrittenKeys), Keys(answer, "skipped_hashes"));
        NewKeys?.WriteBack(result);
        return result;
    }

    private static TableWrite Whole<T>(TableBinding table, string operation, string writtenKeys, IEnumerable<T> records, Func<object?, JsonElement>? shownOf = null)
    {
        object?[] all = [.. records.Cast<object?>()];
        var keys = Array.ConvertAll(all, record => record is null ? null : table.Key.Get!(record));
        return ZeroKeys.Choose(table.Key, isUpsert: operation == "upsert", keys.Count(ZeroKeys.IsZero)) switch
        {
            ZeroKey.Stays => Made(replacesZero: false),
            ZeroKey.IsReplaced => Made(replacesZero: true),
            _ => Made(replacesZero: true) with { IfStored = (keys.First(ZeroKeys.IsZero)!, Made(replacesZero: false)) },
        };

        TableWrite Made(bool replacesZero)
        {
            var made = new NewKeys(table, all, keys, replacesZero) { ShownOf = shownOf };
            return new TableWrite(table, operation, writtenKeys, made.Write<T>) { NewKeys = made };
        }
    }

    /// <summary>A message to the table itself has no key.</summary>
    private object[] Keys(JsonElement answer, string field) =>
        answer.TryGetProperty(field, out var keys) ? [.. keys.EnumerateArray().Where(key => key.ValueKind != JsonValueKind.Null).Select(Table.KeyOf)] : [];

    private static Action<Utf8JsonWriter> Records<T>(TableBinding table, IEnumerable<T> records) => json =>
    {
        json.WriteStartArray("records");
        foreach (var record in records) JsonSerializer.Serialize(json, record, table.Client.Json.Info<T>());
        json.WriteEndArray();
    };
}
