using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Actors.Buckets;

/// <summary>Finds out before the first write whether the table would refuse a record of an undo.</summary>
/// <param name="now">The table as the undo will find it.</param>
/// <param name="showsKeys">False: no key may be stored in a job of this node.</param>
internal sealed class UndoCheck(TableDefinition then, TableDefinition now, bool showsKeys)
{
    private readonly PastRecords _records = new(then, now);
    private readonly List<string> _unique = [.. now.Attributes.Where(attribute => attribute.IsUnique).Select(attribute => attribute.Name)];
    private readonly Dictionary<(string Attribute, string Value), RecordKey> _returning = [];
    private readonly HashSet<RecordKey> _changed = [];
    private string? _firstUnfit;
    private long _unfit;

    /// <summary>Whether the records that stay must be shown to <see cref="NoteStaying"/>.</summary>
    public bool ComparesValues => _returning.Count > 0 && TakenValue is null;

    /// <summary>Null: all records follow the schema.</summary>
    public string? BrokenRule => _firstUnfit is null ? null
        : $"{_unfit} {(_unfit == 1 ? "record breaks" : "records break")} a rule that the schema got later. {_firstUnfit}. "
            + "Nothing was written: deploy the former schema first, or write into a new table with --into";

    /// <summary>Null: no unique value would be there twice.</summary>
    public string? TakenValue { get; private set; }

    public static string NameOf(RecordKey key, bool showsKeys) => showsKeys ? $"record {WriteRefusals.TextOf(key)}" : "record";

    /// <param name="record">Null: the key is deleted.</param>
    public void NoteWrite(RecordKey key, VisibleRecord? record)
    {
        if (_unique.Count > 0) _changed.Add(key);
        if (record is not { } returning) return;
        if (_records.ObjectionTo(returning) is { } objection && _unfit++ == 0) _firstUnfit = $"The {NameOf(key, showsKeys)} is the first: {objection}";
        foreach (var value in UniqueValuesOf(returning))
            if (!_returning.TryAdd(value, key)) NoteTaken(value, key);
    }

    public void NoteStaying(VisibleRecord record)
    {
        if (_changed.Contains(record.Key)) return;
        foreach (var value in UniqueValuesOf(record).Where(_returning.ContainsKey)) NoteTaken(value, record.Key);
    }

    private static bool HasValue(VisibleRecord record, string name) =>
        RecordReader.TryFind(record.Record, name, out var value) && new ValueReader(value).Kind is not (ValueKind.Null or ValueKind.Undefined);

    private IEnumerable<(string Attribute, string Value)> UniqueValuesOf(VisibleRecord record) =>
        _unique.Where(name => HasValue(record, name)).Select(name => (name, RecordTag.Of(record.Record, [name])));

    private void NoteTaken((string Attribute, string Value) value, RecordKey by) => TakenValue ??=
        $"The {NameOf(_returning[value], showsKeys)} cannot come back, because the {NameOf(by, showsKeys)} has its unique value of {value.Attribute}. "
        + "Nothing was written: change that value first, delete newer records with --delete-newer, or write into a new table with --into";
}
