using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Harper.Client;

/// <summary>The records of an insert or an upsert, of which some may need a key.</summary>
internal sealed class NewKeys
{
    private readonly TableBinding _table;
    private readonly object?[] _records;

    /// <summary>By the places of the records without a key: a GUID that was made here, or null until the node has made one.</summary>
    private readonly SortedDictionary<int, object?> _made = [];

    /// <summary>The keys that are sent.</summary>
    private readonly HashSet<object> _sent = [];

    /// <param name="keys">The key that each record has.</param>
    public NewKeys(TableBinding table, object?[] records, object?[] keys, bool replacesZero)
    {
        (_table, _records) = (table, records);
        for (var i = 0; i < records.Length; i++)
        {
            if (records[i] is null) continue;
            var key = keys[i];
            if (key is null || (replacesZero && ZeroKeys.IsZero(key))) key = _made[i] = table.Key.PlainType() == typeof(Guid) ? Guid.NewGuid() : null;
            if (key is not null) _sent.Add(key);
        }
    }

    /// <summary>Gives by its key the record as it was read before; undefined: it was not.</summary>
    public Func<object?, JsonElement>? ShownOf { get; init; }

    public void Write<T>(Utf8JsonWriter json)
    {
        json.WriteStartArray("records");
        for (var i = 0; i < _records.Length; i++)
        {
            if (!_made.TryGetValue(i, out var key))
            {
                if (_records[i] is T own && ShownOf?.Invoke(_table.Key.Get!(own)) is { ValueKind: JsonValueKind.Object } shown)
                    WithCleared(own, shown).WriteTo(json);
                else JsonSerializer.Serialize(json, (T)_records[i]!, _table.Client.Json.Info<T>());
                continue;
            }
            var record = JsonSerializer.SerializeToNode((T)_records[i]!, _table.Client.Json.Info<T>())!.AsObject();
            if (key is null) record.Remove(_table.Key.Name);
            else record[_table.Key.Name] = _table.Key.ToJson(key).ToNode();
            record.WriteTo(json);
        }
        json.WriteEndArray();
    }

    /// <summary>The serializer may leave out null and defaults. Where a value was read, the program has cleared it, and that must be written.</summary>
    private JsonObject WithCleared<T>(T record, JsonElement shown)
    {
        var type = _table.Client.Json.Info<T>();
        var whole = JsonSerializer.SerializeToNode(record, type)!.AsObject();
        foreach (var property in type.Stored().Where(one => one.Set is not null || one.AssociatedParameter is not null))
        {
            if (whole.ContainsKey(property.Name) || !shown.TryGetProperty(property.Name, out var old) || old.ValueKind == JsonValueKind.Null) continue;
            var value = property.Get!(record!);
            if (Equals(value, RecordJson.DefaultOf(property.PropertyType))) whole[property.Name] = property.ToJson(value).ToNode();
        }

        return whole;
    }

    /// <summary>Refuses the write if the node would make a key that the property cannot hold, because the record could then not be read.</summary>
    public async Task CheckAsync(CancellationToken cancellation)
    {
        var type = _table.Key.PlainType();
        if ((type != typeof(int) && type != typeof(long)) || _made.Count == 0) return;
        if (await TableSchema.KeyTypeAsync(_table, cancellation).ConfigureAwait(false) is not { } declared) return;
        if (type == typeof(int) ? declared != "Int" : declared is "String" or "ID")
            throw new InvalidOperationException(
                $"The keys that a node makes for {_table} do not fit {type.Name}: declare the table's key as Int, or set the keys. "
                + "If 0 is a key, mark the property with [DatabaseGenerated(DatabaseGeneratedOption.None)]");
    }

    /// <summary>Gives the records their keys. One whose key has no setter, or only <c>init</c>, has promised not to change.</summary>
    public void WriteBack(WriteResult result)
    {
        if (_made.Count == 0 || _table.Key.Set is not { } set) return;
        var setter = (_table.Key.AttributeProvider as PropertyInfo)?.SetMethod;
        if (setter?.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit)) == true) return;
        var generated = new Queue<object>(result.Written.Where(key => !_sent.Contains(key)));
        if (generated.Count != _made.Values.Count(key => key is null)) return;
        foreach (var (place, key) in _made) set(_records[place]!, key ?? generated.Dequeue());
    }
}
