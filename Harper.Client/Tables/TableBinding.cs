using System.ComponentModel.DataAnnotations.Schema;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>Joins a type of records with the table that holds them, and writes the parts that all operations on that table share.</summary>
internal sealed record TableBinding(HarperClient Client, string Database, string Name, JsonTypeInfo Type, JsonPropertyInfo MarkedKey)
{
    private readonly JsonPropertyInfo? _otherKey = Type.OtherKey();

    /// <summary>Of a type with both <c>[Key]</c> and <c>Id</c>, it is the one that the table has.</summary>
    public JsonPropertyInfo Key => _otherKey is not null && TableSchema.KeyNameOf(this) == _otherKey.Name ? _otherKey : MarkedKey;

    public static TableBinding Of<T>(HarperClient client, string? name, string? database)
    {
        var type = client.Json.Info<T>();
        var key = type.Key() ?? throw new InvalidOperationException($"{typeof(T).Name} has no key: give it a public property Id, or mark one with [PrimaryKey]");
        var mark = typeof(T).GetCustomAttribute<TableAttribute>();
        return new TableBinding(client, database ?? mark?.Schema ?? client.Options.Database, name ?? mark?.Name ?? typeof(T).Name, type, key);
    }

    public void WriteHead(string operation, Utf8JsonWriter json)
    {
        json.WriteString("operation", operation);
        json.WriteString("database", Database);
        json.WriteString("table", Name);
    }

    public void WriteSearchHead(string operation, Utf8JsonWriter json)
    {
        WriteHead(operation, json);
        if (Client.Options.ReadsCurrent) json.WriteString("consistency", "cluster");
        json.WriteStartArray("get_attributes");
        json.WriteStringValue("*");
        json.WriteEndArray();
    }

    public void WriteKeys<TKey>(IEnumerable<TKey> keys, Utf8JsonWriter json)
    {
        json.WriteStartArray("ids");
        foreach (var key in keys) Key.ToJson(key).WriteTo(json);
        json.WriteEndArray();
    }

    public void WriteId(object? key, Utf8JsonWriter json)
    {
        if (key is null) return;
        json.WritePropertyName("id");
        Key.ToJson(key).WriteTo(json);
    }

    /// <summary>A table without a declared schema makes numbers as keys, also where the type has texts.</summary>
    public object KeyOf(JsonElement key) => Key.PropertyType == typeof(string) ? key.ToString() : Key.FromJson(key)!;

    public IAsyncEnumerable<T> ReadAsync<T>(ReadOnlyMemory<byte> search, CancellationToken cancellation) => Answers.ReadAsync<T>(Client, search, cancellation);

    public override string ToString() => $"{Database}.{Name}";
}
