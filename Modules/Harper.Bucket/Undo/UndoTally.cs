using System.Buffers;
using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Core.Buckets;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Reading;

namespace Harper.Actors.Buckets;

/// <summary>What an undo does or would do, with some records of each kind.</summary>
internal sealed class UndoTally(UndoArguments undo)
{
    public const string Restored = "restored", Reverted = "reverted", Deleted = "deleted", Kept = "kept", Unchanged = "unchanged";

    /// <summary>The key belongs to another record by now, which stays. It is listed only where there are such keys.</summary>
    public const string Conflicting = "conflicting";

    private const int MostExamples = 10, LongestExample = 4096;

    private readonly Dictionary<string, long> _counts = new() { [Restored] = 0, [Reverted] = 0, [Deleted] = 0, [Kept] = 0, [Unchanged] = 0 };
    private readonly List<object> _examples = [];

    /// <summary>A node outside of a strict place stores no record of it in a job.</summary>
    public bool ShowsRecords { get; set; }

    /// <summary>The attributes that are made again.</summary>
    public List<string> Attributes { get; set; } = [];

    /// <summary>How many of the reverted records have replaced another one that had their key.</summary>
    public long Replaced { get; set; }

    public long Written => _counts[Restored] + _counts[Reverted] + _counts[Deleted];

    public string Message => $"{(undo.IsPreview ? "Preview of " : "")}'{undo.Database}.{undo.Target}' as of {MomentPlan.Text(undo.Until)}: "
        + $"{_counts[Restored]} records restored, {_counts[Reverted]} reverted, {_counts[Unchanged]} unchanged, "
        + $"{_counts[Deleted] + _counts[Kept]} newer ones {(undo.DeletesNewer ? Deleted : Kept)}{Conflicts}"
        + $"{(Attributes.Count > 0 ? $"; attributes made again: {string.Join(", ", Attributes)}" : "")}{(undo.IsPreview ? ". Nothing was written" : "")}";

    private string Conflicts => Replaced > 0 ? $"; {Replaced} of the reverted keys belonged to new records, which are deleted"
        : _counts.TryGetValue(Conflicting, out var count)
            ? $"; {count} records not restored, because new records have their keys (--into gets them, --delete-newer replaces the new ones)"
            : "";

    public void Count(string change, RecordKey key, VisibleRecord? then, VisibleRecord? now)
    {
        _counts[change] = _counts.GetValueOrDefault(change) + 1;
        if (_counts[change] > MostExamples || change == Unchanged || !ShowsRecords) return;
        _examples.Add(new { change, Key = Json(json => KeyCodec.WriteJson(key.Span, json)), Then = Shown(then), Now = Shown(now) });
    }

    public byte[] ToJson(List<string> notes) =>
        JsonSerializer.SerializeToUtf8Bytes(new { Preview = undo.IsPreview, Counts = _counts, Examples = _examples, notes }, OtherNodes.Json);

    private static JsonElement? Shown(VisibleRecord? record) => record?.Record is not { } value ? null
        : value.Values.Length > LongestExample ? JsonSerializer.SerializeToElement($"a record of {value.Values.Length} bytes")
        : Json(json => JsonRecordWriter.Write(value, json));

    private static JsonElement Json(Action<Utf8JsonWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes)) write(json);
        return JsonElement.Parse(bytes.WrittenSpan);
    }
}
