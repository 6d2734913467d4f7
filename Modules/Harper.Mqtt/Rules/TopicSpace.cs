using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Rest;
using Harper.Core.Schema;

namespace Harper.Core.Mqtt;

/// <summary>An exported table, whose records are the topics below its path.</summary>
internal sealed record TopicTable(string Path, DatabaseName Database, TableDefinition Definition)
{
    public TableName Name => Definition.Name;
}

/// <summary>Says which record a topic names, and which topic a record has. A topic is the path of an exported table, a slash and the key.</summary>
internal sealed class TopicSpace
{
    private const long FirstDate = -62_135_596_800_000, LastDate = 253_402_300_799_999;

    private readonly Dictionary<string, TopicTable?> _byPath = new(StringComparer.Ordinal);
    private readonly Dictionary<(DatabaseName, TableName), TopicTable> _byName = [];
    private readonly int _longestPath;

    /// <param name="applications">The paths that are no topics: of tables that say so, and of classes of applications, whose code may guard the records.</param>
    public TopicSpace(IEnumerable<TopicTable> tables, IEnumerable<string> applications)
    {
        foreach (var path in applications) _byPath[path] = null;
        foreach (var table in tables) _byPath[table.Path] = _byName[(table.Database, table.Name)] = table;
        _longestPath = _byPath.Keys.Select(path => path.Length).DefaultIfEmpty().Max();
    }

    /// <summary>A database is closed, so the topics of its tables are missing.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Whether the node may not have received all tables yet.</summary>
    public Func<bool>? MayLackTables { get; init; }

    /// <summary>Whether a table that is missing here may own a topic or filter, which must then be neither rejected nor left to the root table.</summary>
    public bool MayOmit(string topic) => TryFind(topic, out var owner) ? IsPartial && owner is { Path: "" } : IsPartial || MayLackTables?.Invoke() == true;

    public static MqttFault Unavailable() =>
        new(MqttReason.ServerBusy, "A database is incomplete on this node, or closed for repair: try again, or use another node");

    public TopicTable? Find(DatabaseName database, TableName table) => _byName.GetValueOrDefault((database, table));

    /// <summary>Null: no table has the topic.</summary>
    public TopicTable? OwnerOf(string topic) => TryFind(topic, out var table) ? table : null;

    /// <returns>No key if the topic is that of the table itself.</returns>
    /// <exception cref="MqttFault">The topic names no record.</exception>
    public (TopicTable Table, KeyName? Key) Resolve(string topic)
    {
        if (!TopicFilter.IsTopic(topic)) throw Invalid("A topic is not empty, and has no wildcards");
        if (topic.StartsWith("$share/", StringComparison.Ordinal)) throw Invalid("$share begins filters: publish to the topic after the name of the share");
        var isFound = TryFind(topic, out var table);
        if ((IsPartial || !isFound) && MayOmit(topic)) throw Unavailable();
        if (!isFound) throw Invalid("No exported table has this topic: export one under its first level, or under the empty name");
        if (table is null)
            throw Invalid("This path has no topics: a class of an application answers it, its table has mqtt: false, or is strict and not exported here");
        var key = KeyTextOf(table, topic);
        if (key.Length == 0) return (table, null);
        try
        {
            return (table, PathKey.Parse(key, table.Definition));
        }
        catch (OperationError error)
        {
            throw Invalid(error.Message);
        }

        static MqttFault Invalid(string message) => new(MqttReason.TopicInvalid, message);
    }

    /// <summary>Null: the topic names no record of the table.</summary>
    public static KeyName? KeyOf(TopicTable table, string topic) => PathKey.TryParse(KeyTextOf(table, topic), table.Definition);

    /// <summary>The tables that may have topics which match.</summary>
    public IEnumerable<TopicTable> TablesOf(TopicFilter filter)
    {
        var owner = TryFind(string.Join('/', filter.Levels.TakeWhile(level => level is not ("+" or "#"))), out var table) ? table?.Path ?? filter.Pattern : "";
        return _byName.Values.Where(each => each.Path.Length >= owner.Length && filter.KeyPrefixBelow(each.Path) is not null)
            .OrderBy(each => each.Path, StringComparer.Ordinal);
    }

    /// <summary>Null: the key cannot stand in a topic, or the topic belongs to a table with a longer path.</summary>
    /// <remarks>Such a key cannot be escaped, because every topic below a path is the topic of another key already.</remarks>
    public string? TopicOf(TopicTable table, RecordKey key) => Spell(table, key) is var text && IsTopicOf(table, text) ? text : null;

    /// <summary>The path and the key, whether or not they make a topic.</summary>
    public static string Spell(TopicTable table, RecordKey key)
    {
        var text = key == Message.TableKey ? "" : TextOf(key, table.Definition);
        return table.Path.Length == 0 ? text : $"{table.Path}/{text}";
    }

    public bool IsTopicOf(TopicTable table, string text) => TopicFilter.IsTopic(text) && TryFind(text, out var owner) && ReferenceEquals(owner, table);

    private static string KeyTextOf(TopicTable table, string topic) => table.Path.Length == 0 ? topic : topic[Math.Min(topic.Length, table.Path.Length + 1)..];

    private static string TextOf(RecordKey key, TableDefinition table)
    {
        if (key.Length == 0 || KeyCodec.IsPlainText(key.Span)) return Encoding.UTF8.GetString(key.Span);
        var bytes = new ArrayBufferWriter<byte>(64);
        using (var json = new Utf8JsonWriter(bytes)) KeyCodec.WriteJson(key.Span, json);
        var value = JsonElement.Parse(bytes.WrittenSpan);
        if (table.KeyType == "Date" && value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var ms) && ms is >= FirstDate and <= LastDate)
            return DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        return value.ValueKind == JsonValueKind.Array ? string.Join('/', value.EnumerateArray()) : value.ToString();
    }

    /// <summary>Finds the longest path that begins the topic.</summary>
    private bool TryFind(ReadOnlySpan<char> topic, out TopicTable? table)
    {
        var paths = _byPath.GetAlternateLookup<ReadOnlySpan<char>>();
        for (var end = topic.Length <= _longestPath ? topic.Length : topic[..(_longestPath + 1)].LastIndexOf('/'); end > 0; end = topic[..end].LastIndexOf('/'))
        {
            if (paths.TryGetValue(topic[..end], out table)) return true;
        }
        return _byPath.TryGetValue("", out table);
    }
}
