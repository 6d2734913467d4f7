using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>
/// Follows a relationship between two tables in both directions: from a record to its related records, and from a related record to its owners.
/// </summary>
/// <param name="Owner">The table that declares the relationship as an attribute.</param>
public sealed record RelatedTable(Relationship Relationship, TableDefinition Owner, TableDefinition Other, IQueryScope Scope)
{
    private ValueFinder? _ofOther;
    private ValueFinder? _ofOwner;
    private (IReadView View, SearchCondition Condition, KeyNotes<bool> ByValue)? _matches;

    /// <summary>All relationships of a query share it.</summary>
    internal NoteRoom Room { get; init; } = new();

    private AttributeDefinition? From => Relationship.From is { } from ? Owner.Find(from) : null;

    private AttributeDefinition? To => Relationship.To is { } to ? Other.Find(to) : null;

    /// <summary>Whether the owners of a related record can be found without reading the whole table.</summary>
    public bool FindsOwners => Relationship.From is null || From is { Indexed: true } or { IsPrimaryKey: true };

    /// <summary>
    /// The related records of a record, each once, in the order of the values that refer to them. Values to which no record belongs are left out.
    /// </summary>
    public IEnumerable<VisibleRecord> Of(EncodedRecord record) =>
        Values(ValueOf(record, Relationship.From, Owner)).SelectMany(value => Named(value, ofOwner: false, known: null));

    /// <summary>The related records as clients see them: a value to which no record belongs gives a null in its place.</summary>
    public IEnumerable<VisibleRecord?> Shown(EncodedRecord record) => Relationship.To is null || Relationship.To == Other.PrimaryKey
        ? Values(ValueOf(record, Relationship.From, Owner)).Select(value => KeyOf(value, Other) is { } key && Scope.View(Relationship.Database).TryRead(Other, key, out var related) ? related : (VisibleRecord?)null)
        : Of(record).Select(related => (VisibleRecord?)related);

    /// <summary>The key of the related record that comes first by key among those that match a condition; null: none matches.</summary>
    public RecordKey? FirstOf(in EncodedRecord record, SearchCondition condition)
    {
        RecordKey? first = null;
        foreach (var related in Of(record))
        {
            if (!condition.Matches(related.Record) || first is { } known && known.CompareTo(related.Key) <= 0) continue;
            first = new RecordKey(related.Key.Span.ToArray());
            // If a single value refers to all of them, they come in the order of keys.
            if (!IsList(record)) break;
        }
        return first;
    }

    /// <summary>The owners of a related record.</summary>
    public IEnumerable<VisibleRecord> OwnersOf(EncodedRecord related) => OwnersOf(related, known: null);

    /// <param name="known">Owners that may be left out.</param>
    internal IEnumerable<VisibleRecord> OwnersOf(EncodedRecord related, KeyNotes<bool>? known) =>
        Values(ValueOf(related, StoredTo, Other)).SelectMany(value => Named(value, ofOwner: true, known));

    /// <summary>Whether a related record matches. The outcome is noted, because a path that goes back and forth would multiply the work at each step.</summary>
    internal bool HasMatch(in EncodedRecord record, SearchCondition condition)
    {
        var view = Scope.View(Relationship.Database);
        if (_matches?.View != view || !ReferenceEquals(_matches?.Condition, condition)) _matches = (view, condition, new KeyNotes<bool>(Room));
        var (notes, value) = (_matches!.Value.ByValue, new RecordKey(ValueOf(record, Relationship.From, Owner)));
        if (notes.TryGet(value, out var isMatch)) return isMatch;
        isMatch = Of(record).Any(related => condition.Matches(related.Record));
        notes.TryAdd(value, isMatch);
        return isMatch;
    }

    private bool IsList(in EncodedRecord record) =>
        new ValueReader(ValueOf(record, Relationship.From, Owner).Span).Kind == ValueKind.Array;

    /// <summary>The records of one of the two tables whose side of the relationship has the value.</summary>
    private IEnumerable<VisibleRecord> Named(ReadOnlyMemory<byte> value, bool ofOwner, KeyNotes<bool>? known)
    {
        Scope.Tick();
        var (table, name, attribute) = ofOwner ? (Owner, Relationship.From, From) : (Other, StoredTo, To);
        var view = Scope.View(ofOwner ? OwnerDatabase : Relationship.Database);
        if (name is null || name == table.PrimaryKey)
            return KeyOf(value, table) is { } key && known?.Has(key.Key) != true && view.TryRead(table, key, out var one) ? [one] : [];

        var type = attribute?.Elements ?? attribute?.Type;
        var sought = SearchOperand.Of(value.Span, type);
        // The other table's type makes a number and its digits the same, so an owner without a type may hold either.
        if (ofOwner && type is null or "Any" && SearchOperand.Of(value.Span, sought.Class == ValueClass.Text ? "BigInt" : "ID") is var spelled
            && spelled.Class != sought.Class)
            sought = sought.Or(spelled);
        if (sought.Class != ValueClass.Text && FormerValues.TypeOf(table, name) is not null) sought = sought.Or(sought.ToText());
        ref var finder = ref ofOwner ? ref _ofOwner : ref _ofOther;
        if (finder?.View != view) finder = new ValueFinder(view, table, name, Scope.Tick, Room);
        return finder!.Find(sought, known);
    }

    private static KeyName? KeyOf(ReadOnlyMemory<byte> value, TableDefinition table)
    {
        try
        {
            return KeyName.Of(value.Span, table.KeyCastType);
        }
        catch (KeyFormatException)
        {
            return null;
        }
    }

    /// <summary>The database of <see cref="Owner"/>.</summary>
    public required Identity.DatabaseName OwnerDatabase { get; init; }

    /// <summary>Records are related by their stored values, which such an attribute has none of, or only old ones.</summary>
    private string? StoredTo => Relationship.To is { } to && Other.Derived.Find(to) is not null
        ? throw OperationError.Bad($"A relationship of '{Owner.Name}' leads to '{Other.Name}.{to}', which is not stored: let it lead to a stored attribute")
        : Relationship.To;

    private static ReadOnlyMemory<byte> ValueOf(in EncodedRecord record, string? attribute, TableDefinition table) =>
        RecordReader.TryFindMemory(record, attribute ?? table.PrimaryKey, out var value) ? value : default;

    /// <summary>The value itself, or each different element if it is a list. Nulls are left out, since they refer to nothing.</summary>
    private static List<ReadOnlyMemory<byte>> Values(ReadOnlyMemory<byte> value)
    {
        var values = new List<ReadOnlyMemory<byte>>();
        if (value.IsEmpty) return values;
        var reader = new ValueReader(value.Span);
        if (reader.Kind != ValueKind.Array)
        {
            Add(value, values);
            return values;
        }
        for (var left = reader.ReadArray(); left > 0; left--)
        {
            var start = reader.Position;
            reader.Skip();
            Add(value[start..reader.Position], values);
        }

        return [.. values.DistinctBy(element => new RecordKey(element))];
    }

    private static void Add(ReadOnlyMemory<byte> value, List<ReadOnlyMemory<byte>> values)
    {
        if (new ValueReader(value.Span).Kind is not (ValueKind.Null or ValueKind.Undefined)) values.Add(value);
    }
}
