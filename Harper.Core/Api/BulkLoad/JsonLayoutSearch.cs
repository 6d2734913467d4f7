using System.Collections.Frozen;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>Decides whether the first object of a JSON file is a record, or a wrapper around the records such as <c>{"data": [...]}</c>.</summary>
internal sealed class JsonLayoutSearch(JsonCursor cursor, TableDefinition table)
{
    private const int MaxDepth = 4, MaxRemembered = 100, MaxShown = 5;

    private static readonly FrozenSet<string> ListNames = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, "data", "records", "results", "result", "rows", "value", "hits", "docs", "response", "_embedded");

    /// <summary>How the members begin with which APIs describe an answer.</summary>
    private static readonly string[] MetadataPrefixes =
    [
        "meta", "total", "count", "pag", "per_page", "perpage", "next", "prev", "limit", "offset", "skip", "cursor", "has_more", "hasmore", "links",
        "status", "success", "ok", "error", "version", "kind", "etag", "incomplete", "$", "@", "_links",
    ];

    private readonly List<(string Path, string Outer, JsonElement First)> _lists = [];
    private readonly List<string> _names = [];
    private string? _keyedPath, _emptyPath;
    private bool _isFeatureCollection, _hasOtherLists;

    public JsonLayout Find()
    {
        if (cursor.Peek() != '{') return JsonLayout.Plain;
        try
        {
            Scan("", outer: null, depth: 1);
        }
        catch (OperationError) when (_lists.Count == 0)
        {
            // The load itself reports what is wrong with a record.
            return JsonLayout.Plain;
        }

        var isOnlyObject = cursor.Peek() is null;
        if (_lists.Count == 0 && _emptyPath is not null) _lists.Add((_emptyPath, _emptyPath, JsonElement.Parse("{}")));
        if (_isFeatureCollection) _lists.RemoveAll(list => list.Path != "features");
        if (_lists is not [var (path, outer, first)] || !IsWrapper(outer, first))
            return isOnlyObject ? JsonLayout.Plain with { Note = NoteOnSingleRecord() } : JsonLayout.Plain;
        if (!isOnlyObject) return JsonLayout.Plain with { Note = $"Each outer object was loaded as one record: {Advice(path)} if that list holds the records" };

        var others = _names.Where(name => name != outer && !(_isFeatureCollection && name == "type")).ToList();
        var what = _isFeatureCollection ? "Each GeoJSON feature was loaded as a record with its properties and its geometry"
            : $"The records were read from the list '{path}'";
        var without = others.Count == 0 ? "" : $", without {Listed(others)}";
        return new JsonLayout(path, $"{what}{without}: {Advice(JsonLayout.Root)} if the whole file is one record") { IsGeoJson = _isFeatureCollection };
    }

    private bool IsWrapper(string outer, JsonElement first)
    {
        // A table that was just made for the inner records has their names, so such a name alone proves nothing.
        var (hasKey, isAttribute) = (_names.Contains(table.PrimaryKey), table.Find(outer) is not null);
        if (isAttribute && !first.TryGetProperty(outer, out _)) return false;
        if (_names.Exists(name => CsvColumns.AreAlike(name, "id"))) return false;
        if (_isFeatureCollection) return true;
        if (hasKey && !IsRecordOfTable(first)) return false;
        return ListNames.Contains(outer) || _names.TrueForAll(name => name == outer || IsMetadata(name));
    }

    private bool IsRecordOfTable(JsonElement record) =>
        record.TryGetProperty(table.PrimaryKey, out _) && record.EnumerateObject().All(member => table.Find(member.Name) is not null);

    private string? NoteOnSingleRecord()
    {
        const string single = "The file is one object, which was loaded as one record";
        if (_lists.Count > 0)
        {
            var others = _lists.Count == 1 ? "" : $". Other lists are {Listed([.. _lists.Skip(1).Select(list => list.Path)])}";
            var keyed = _keyedPath is null ? "" : $". If the members of an object are the records, {Advice(_keyedPath)}";
            return $"{single}: {Advice(_lists[0].Path)} if that list holds the records{others}{keyed}";
        }

        if (_names.Contains(table.PrimaryKey) && !_hasOtherLists) return null;
        return _keyedPath is not null ? $"{single}: {Advice(_keyedPath)} if each member is a record"
            : _hasOtherLists ? $"{single}. 'json_path' chooses a list of objects, and it has none: if its lists are rows or columns, save them as CSV"
            : null;
    }

    /// <param name="outer">The member of the outermost object in which this object lies.</param>
    private void Scan(string prefix, string? outer, int depth)
    {
        var (members, objects) = (0, 0);
        foreach (var name in cursor.Members())
        {
            members++;
            if (outer is null && (_names.Count < MaxRemembered || name == table.PrimaryKey)) _names.Add(name);
            var next = cursor.Peek();
            if (next == '{') objects++;
            if (next == '[') ScanList(prefix + name, outer ?? name);
            else if (next == '{' && depth < MaxDepth) Scan($"{prefix}{name}.", outer ?? name, depth + 1);
            else
            {
                cursor.Take();
                _isFeatureCollection |= outer is null && name == "type" && cursor.Value.Span.SequenceEqual("\"FeatureCollection\""u8);
            }
        }

        if (objects > 1 && objects == members) _keyedPath = prefix + JsonLayout.EachMember;
    }

    private void ScanList(string path, string outer)
    {
        var (isEmpty, hasObject) = (true, false);
        foreach (var element in cursor.Elements())
        {
            isEmpty = false;
            if (hasObject || element.Span[0] != '{') continue;
            hasObject = true;
            if (_lists.Count < MaxRemembered) _lists.Add((path, outer, JsonElement.Parse(element.Span)));
        }

        _hasOtherLists |= !isEmpty && !hasObject;
        if (isEmpty && (ListNames.Contains(path) || path is "features" or "items")) _emptyPath = path;
    }

    private static bool IsMetadata(string name) => Array.Exists(MetadataPrefixes, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
        && !name.StartsWith("countr", StringComparison.OrdinalIgnoreCase);

    private static string Advice(string path) => $"say 'json_path': '{path}'";

    private static string Listed(List<string> names) =>
        string.Join(", ", names.Take(MaxShown).Select(name => $"'{CsvBatches.Short(name)}'")) + (names.Count > MaxShown ? " and more" : "");
}
