using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>A row as a scripted node has it: whole, as new as its last change.</summary>
internal sealed record V5Row(double Version, NodeName Origin, JsonObject? Value)
{
    public double? ExpiresAt { get; init; }

    /// <summary>The time of the node's clock at which it was written last.</summary>
    public double StoredAt { get; init; }

    /// <summary>The last put or delete and the patches since, as far as the log has them. It has none of a row that v5 took from a copy.</summary>
    public ImmutableStack<V5Change> Logged { get; init; } = [];
}

/// <summary>What the scripted originals of both versions share: a clock, tables, ids of origins, and rows that are merged with the help of the log.</summary>
internal abstract class ScriptedNode(string name)
{
    public const uint PutAction = 0x11, PatchAction = 0x25, DeleteAction = 0x02;

    private readonly Dictionary<string, V5Table> _tables = [];
    private readonly Dictionary<(TableName Table, RecordKey Key), V5Row> _rows = [];
    private readonly List<NodeName> _origins = [new(name)];
    private double _last;

    public static double Now => (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds;

    public NodeName Name { get; } = new(name);

    /// <summary>The one database in which it has tables.</summary>
    public DatabaseName Database { get; init; } = DatabaseName.Data;

    public Func<double> Clock { get; init; } = () => Now;

    /// <summary>What it does with an operation; null: it knows none.</summary>
    public Func<string, JsonElement, object?>? Operation { get; set; }

    /// <summary>Hears each change, whether it is a copied row, and the row that it makes; null when it is dropped.</summary>
    public Action<V5Change, bool, V5Row?>? Trace { get; set; }

    public IReadOnlyList<V5Table> Tables
    {
        get
        {
            lock (Gate) return [.. _tables.Values];
        }
    }

    public ImmutableArray<AnnouncedTable> Announced => [.. Tables.Select(table => table.Announced)];

    /// <summary>What its subscribers have got, in order.</summary>
    public ConcurrentQueue<V5Change> Messages { get; } = new();

    protected Lock Gate { get; } = new();

    protected abstract string Version { get; }

    /// <summary>4.7 gives a row the version of a patch that comes late.</summary>
    protected virtual bool LowersVersions => false;

    public static RecordKey KeyOf(object key) => key is string text ? KeyCodec.FromText(text) : KeyCodec.FromNumber(Convert.ToDouble(key));

    /// <summary>The record after a patch, but for the attributes that keep their value.</summary>
    public static JsonObject Patched(JsonObject? record, JsonObject patch, Func<string, JsonNode?, bool>? keeps = null)
    {
        var merged = (JsonObject?)record?.DeepClone() ?? [];
        foreach (var (attribute, value) in patch)
        {
            if (keeps?.Invoke(attribute, value) == true) continue;
            merged[attribute] = !IsAddition(value) ? value?.DeepClone()
                : (merged[attribute] is { } sum ? V5Table.NumberOf(sum) : 0) + V5Table.NumberOf(value!["value"]!);
        }

        return merged;
    }

    public static bool IsAddition(JsonNode? value) => value is JsonObject add && add.ContainsKey("__op__");

    public virtual byte[] Encode(ControlFrame frame) => ControlFrameCodec.Encode(frame);

    /// <summary>A change of a stream, or of a client.</summary>
    public abstract void Take(V5Change change);

    public V5Table Table(string table)
    {
        lock (Gate)
        {
            if (_tables.TryGetValue(table, out var known)) return known;
            return _tables[table] = new V5Table(_tables.Count + 1, table) { PrimaryKey = Database.IsSystem ? "name" : "id" };
        }
    }

    /// <summary>A new time of its clock, above all before.</summary>
    public double Tick()
    {
        lock (Gate) return _last = Math.Max(Clock(), Math.BitIncrement(_last));
    }

    /// <summary>The process starts anew, and so forgets how far its clock was.</summary>
    public void ForgetTime() => _last = 0;

    /// <summary>In a stream a late patch sets what no newer change has set. In a copy what is not newer is dropped whole.</summary>
    public void Merge(V5Change change, bool isCopy = false)
    {
        lock (Gate)
        {
            var known = _rows.GetValueOrDefault((change.Table.Name, change.Key));
            var next = known is null || (change.Version, change.Origin).CompareTo((known.Version, known.Origin)) > 0 ? Newest(known, change, isCopy)
                : change.IsPatch && !isCopy ? Late(known, change) : null;
            Trace?.Invoke(change, isCopy, next);
            if (next is not null) _rows[(change.Table.Name, change.Key)] = next with { StoredAt = Clock() };
        }
    }

    /// <summary>Loses a row, as by damage.</summary>
    public void Forget(TableName table, RecordKey key)
    {
        lock (Gate) _rows.Remove((table, key));
    }

    /// <summary>Its row as JSON; null: there is none.</summary>
    public JsonObject? Row(string table, object key) =>
        RowOf(new TableName(table), KeyOf(key)) is { } row && !(row.ExpiresAt <= Clock()) ? row.Value : null;

    public V5Row? RowOf(TableName table, RecordKey key)
    {
        lock (Gate) return _rows.GetValueOrDefault((table, key));
    }

    public IReadOnlyList<(RecordKey Key, V5Row Row)> Rows(TableName table)
    {
        lock (Gate) return [.. _rows.Where(row => row.Key.Table == table).Select(row => (row.Key.Key, row.Value)).OrderBy(row => row.Key)];
    }

    public int OriginId(NodeName origin)
    {
        lock (Gate)
        {
            if (!_origins.Contains(origin)) _origins.Add(origin);
            return _origins.IndexOf(origin);
        }
    }

    public ControlFrame.NodeNameToIdMap OriginMap()
    {
        lock (Gate) return new(_origins.Index().ToImmutableDictionary(origin => origin.Item, origin => origin.Index), []);
    }

    public ControlFrame.OperationResponse Answer(ControlFrame.OperationRequest request)
    {
        if (Support.ScriptedSource.VersionAnswer(request, Version) is { } version) return version;
        using var body = JsonDocument.Parse(request.Json);
        var operation = body.RootElement.GetProperty("operation").GetString()!;
        return Operation?.Invoke(operation, body.RootElement) is { } answer
            ? new ControlFrame.OperationResponse(request.RequestId, Encoding.UTF8.GetBytes(JsonSerializer.Serialize(answer)))
            : new ControlFrame.OperationResponse(request.RequestId, "{}"u8.ToArray(), $"HdbError: Operation '{operation}' not found");
    }

    private static V5Row Newest(V5Row? known, V5Change change, bool isCopy) =>
        new(change.Version, change.Origin, change.IsPatch ? Patched(known?.Value, change.Value!) : change.Value)
        {
            ExpiresAt = change.ExpiresAt,
            Logged = change.IsPatch ? (known?.Logged ?? []).Push(change) : isCopy && change.Value is not null ? [] : [change],
        };

    private V5Row? Late(V5Row known, V5Change patch)
    {
        var newer = known.Logged.Where(logged => (logged.Version, logged.Origin).CompareTo((patch.Version, patch.Origin)) >= 0).ToList();
        if (newer.Exists(logged => !logged.IsPatch || (logged.Version, logged.Origin) == (patch.Version, patch.Origin))) return null;
        var value = Patched(known.Value, patch.Value!, (attribute, _) => newer.Exists(logged => Sets(logged.Value!, attribute)));
        var merged = known with { Value = value, Logged = known.Logged.Push(patch) };
        return LowersVersions ? merged with { Version = patch.Version, Origin = patch.Origin } : merged;

        static bool Sets(JsonObject patch, string attribute) => patch.TryGetPropertyValue(attribute, out var value) && !IsAddition(value);
    }
}
