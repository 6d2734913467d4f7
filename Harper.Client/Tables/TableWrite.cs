using System.Text.Json;

namespace Harper.Client;

/// <summary>A write to one table: an operation of its own, or a step of a transaction.</summary>
/// <param name="WrittenKeys">The field of the answer that lists the keys that were written.</param>
internal sealed record TableWrite(TableBinding Table, string Operation, string WrittenKeys, Action<Utf8JsonWriter> WriteItems)
{
    public static TableWrite Insert<T>(TableBinding table, IEnumerable<T> records) => new(table, "insert", "inserted_hashes", Records(table, records));

    public static TableWrite Upsert<T>(TableBinding table, IEnumerable<T> records) => new(table, "upsert", "upserted_hashes", Records(table, records));

    public static TableWrite Delete<TKey>(TableBinding table, IEnumerable<TKey> keys) => new(table, "delete", "deleted_hashes", json => table.WriteKeys(keys, json));

    public static TableWrite Update<T>(TableBinding table, object key, Action<Patch<T>> change)
    {
        var patch = new Patch<T>(table, key);
        change(patch);
        return new TableWrite(table, "update", "update_hashes", Records(table, [patch.Attributes]));
    }

    public void Write(Utf8JsonWriter json)
    {
        Table.WriteHead(Operation, json);
        WriteItems(json);
    }

    public WriteResult ResultOf(JsonElement answer) => new(Keys(answer, WrittenKeys), Keys(answer, "skipped_hashes"));

    private object[] Keys(JsonElement answer, string field) => answer.TryGetProperty(field, out var keys) ? [.. keys.EnumerateArray().Select(Table.KeyOf)] : [];

    private static Action<Utf8JsonWriter> Records<T>(TableBinding table, IEnumerable<T> records) => json =>
    {
        json.WritePropertyName("records");
        JsonSerializer.Serialize(json, records, table.Client.Json);
    };
}
