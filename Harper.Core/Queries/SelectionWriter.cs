using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;
using Harper.Core.Vectors;

namespace Harper.Core.Queries;

/// <summary>
/// Writes the selected part of records, with parts of related records. Leaves out names that the table does not have, and attributes that the caller may not
/// read. Each request makes its own writer, which only one thread may use at a time.
/// </summary>
public sealed class SelectionWriter
{
    /// <summary>A record is written as a whole before it is sent, and each level of related records can multiply its size.</summary>
    private const long MaxRelatedBytes = 32L << 20;

    private readonly SelectionForm _form;
    private readonly ImmutableArray<Part> _parts;
    private readonly JsonSelection? _plain;
    private readonly bool _isWhole, _beginsWhole;
    private readonly TableDefinition _table;
    private readonly IQueryScope _scope;

    /// <summary>Null in the writers of related records.</summary>
    private readonly Shared? _shared;

    /// <param name="readable">The attributes of the table that the caller may read; null: all.</param>
    public SelectionWriter(Selection? selection, DatabaseName database, TableDefinition table, ImmutableArray<string>? readable, IQueryScope scope)
        : this(EnumerableAttributes.AddTo(selection, table), database, table, readable, scope, outer: null)
    {
    }

    private SelectionWriter(
        Selection? selection, DatabaseName database, TableDefinition table, ImmutableArray<string>? readable, IQueryScope scope, Shared? outer)
    {
        (_table, _scope, Selection) = (table, scope, selection);
        var shared = outer ?? (_shared = selection is null ? null : new Shared());
        _form = selection?.Form ?? SelectionForm.Object;
        if (selection is null || selection is { Form: SelectionForm.Object, Attributes: [{ Name: "*" }] })
        {
            _isWhole = readable is null;
            _plain = readable is { } names ? new JsonSelection(names, absentAsNull: false) : null;
            return;
        }
        _beginsWhole = _form == SelectionForm.Object && readable is null && selection.Attributes.Any(attribute => attribute.Name == "*");
        _parts = [.. selection.Attributes.SelectMany(attribute => attribute.Name != "*" ? [attribute] : _beginsWhole ? [] : All(readable, selection))
            .Select(attribute => Part.Of(attribute, database, table, scope, shared!)
                ?? (_form == SelectionForm.List ? new Part(attribute, table, scope) { IsWithheld = true } : null))
            .Where(part => part is not null).Select(part => part!)];
        if (_form == SelectionForm.Object && !_beginsWhole && _parts.All(part => part.IsPlain)) _plain = new JsonSelection([.. _parts.Select(part => part.Name)], absentAsNull: false);
    }

    /// <summary>Whether a selected attribute that a record lacks is written as null, in a selection with a derived attribute.</summary>
    internal bool AbsentAsNull { get; init; }

    internal Selection? Selection { get; }

    /// <summary>A writer of whole records that adds no <c>@enumerable</c> attribute, and only replaces stored values of derived ones.</summary>
    internal static SelectionWriter Replacing(DatabaseName database, TableDefinition table, IQueryScope scope) =>
        new(EnumerableAttributes.InPlace(table), database, table, null, scope, outer: null);

    public void Write(in VisibleRecord record, Utf8JsonWriter json)
    {
        _shared?.Start = json.BytesCommitted + json.BytesPending;
        if (_isWhole) JsonRecordWriter.Write(record.Record, json);
        else if (_plain is not null) JsonRecordWriter.Write(record.Record, _plain, json);
        else if (_form == SelectionForm.Value)
        {
            if (_parts.IsEmpty || !_parts[0].TryWrite(record, record.Record, [], null, json)) json.WriteNullValue();
        }
        else if (_form == SelectionForm.List)
        {
            json.WriteStartArray();
            foreach (var part in _parts)
                if (!part.TryWrite(record, record.Record, [], null, json)) json.WriteNullValue();
            json.WriteEndArray();
        }
        else
        {
            json.WriteStartObject();
            if (_beginsWhole) JsonRecordWriter.WriteProperties(Stored(record.Record), json);
            foreach (var part in _parts)
                if (part.IsShownIn(record.Record) && !part.TryWrite(record, record.Record, [], part.JsonName, json) && AbsentAsNull)
                    json.WriteNull(part.JsonName);
            json.WriteEndObject();
        }
    }

    /// <summary>Writes the value of one attribute. Returns false and writes nothing if the record does not have it.</summary>
    public static bool TryWriteOne(in VisibleRecord record, string name, DatabaseName database, TableDefinition table, IQueryScope scope, Utf8JsonWriter json) =>
        Part.Of(new SelectedAttribute(name), database, table, scope, new Shared { Start = json.BytesCommitted + json.BytesPending })
            ?.TryWrite(record, record.Record, [], null, json) == true;

    /// <summary>The record without the attributes that are selected by name, so that none is written twice.</summary>
    private EncodedRecord Stored(EncodedRecord record)
    {
        foreach (var part in _parts)
            if (record.Shape.IndexOf(part.Name) >= 0) record = RecordBuilder.Without(record, part.Name, new ShapeCache(4));
        return record;
    }

    private IEnumerable<SelectedAttribute> All(ImmutableArray<string>? readable, Selection selection) =>
        (readable ?? [.. _table.Attributes.Select(attribute => attribute.Name)])
            .Where(name => _form != SelectionForm.Object || selection.Attributes.All(attribute => attribute.Name != name))
            .Select(name => new SelectedAttribute(name));

    /// <summary>What the writers of a record and of its related records have in common.</summary>
    private sealed class Shared
    {
        public NoteRoom Room { get; } = new();

        /// <summary>Where the record begins in the answer.</summary>
        public long Start { get; set; }
    }

    /// <summary>A selected attribute. It is looked up in its table only once.</summary>
    private sealed class Part(SelectedAttribute selected, TableDefinition table, IQueryScope scope)
    {
        private static readonly JavaScriptEncoder Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping;

        private DerivedAttribute? _derived;
        private DistanceTo? _distance;
        private RelatedTable? _related;
        private SelectionWriter? _inner;
        private Shared? _shared;

        public string Name => selected.Name;

        public JsonEncodedText JsonName { get; } = JsonEncodedText.Encode(selected.Name, Encoder);

        /// <summary>The attribute only keeps its place in a list.</summary>
        public bool IsWithheld { get; init; }

        public bool IsPlain => _derived is null && selected.Inner is null && !Name.StartsWith('$');

        public bool IsShownIn(in EncodedRecord record) => selected.IsShownIn(record);

        /// <summary>Returns null if the attribute is left out.</summary>
        public static Part? Of(SelectedAttribute selected, DatabaseName database, TableDefinition table, IQueryScope scope, Shared shared)
        {
            if (selected.Name is "$id" or "$updatedtime") return new Part(selected, table, scope);
            if (selected.Name == DistanceTo.Name)
            {
                var from = selected.From ?? throw Nearness.NoTarget();
                return new Part(selected, table, scope) { _distance = new QueryBinding(database, table, scope).Bind(from.Path, from.Near!) };
            }
            if (!scope.MayRead(database, table, selected.Name)) return null;
            var part = new Part(selected, table, scope) { _derived = table.Derived.Find(selected.Name) };
            if (part._derived?.Relationship is not { } relationship) return part;
            if (scope.Find(relationship.Database, relationship.Table) is not { } other) return null;
            part._related = new RelatedTable(relationship, table, other, scope) { OwnerDatabase = database, Room = shared.Room };
            part._shared = shared;
            // Records may have attributes beyond the schema. No attribute has the empty name, so it stands for those.
            ImmutableArray<string>? readable = other.Attributes.Select(attribute => attribute.Name).Append("").All(name => scope.MayRead(relationship.Database, other, name))
                ? null : [.. other.Attributes.Select(attribute => attribute.Name).Where(name => scope.MayRead(relationship.Database, other, name))];
            part._inner = new SelectionWriter(EnumerableAttributes.AddTo(selected.Inner, other, isRelated: true), relationship.Database, other, readable, scope, shared);
            return part;
        }

        /// <param name="name">The name of the property to write; null: only the value is written.</param>
        /// <returns>False: there is no value, and nothing was written.</returns>
        public bool TryWrite(in VisibleRecord record, in EncodedRecord from, ImmutableArray<string> above, JsonEncodedText? name, Utf8JsonWriter json)
        {
            if (IsWithheld) return false;
            if (Name == "$id" || Name == "$updatedtime")
            {
                if (name is { } special) json.WritePropertyName(special);
                if (Name == "$id") KeyCodec.WriteJson(record.Key.Span, json);
                else json.WriteNumberValue(record.Version);
                return true;
            }
            if (_distance is not null) return TryWriteValue(_distance.Encoded(record.Record).Span, name, json);
            if (_related is not null) return TryWriteRelated(record, name, json);
            if (_derived is not null) return TryWriteValue(scope.Compute(table, _derived, record.Record).Span, name, json);
            var path = above.Add(Name);
            if (!AttributePath.TryReach(from, path, out var reader) || reader.Kind == ValueKind.Undefined) return false;
            if (selected.Inner is not { } inner || inner.Attributes.Any(attribute => attribute.Name == "*"))
            {
                if (name is { } whole) json.WritePropertyName(whole);
                JsonRecordWriter.WriteValue(ref reader, json, 0);
                return true;
            }
            if (reader.Kind is not (ValueKind.Record or ValueKind.Map or ValueKind.Array)) return false;
            if (name is { } property) json.WritePropertyName(property);
            if (reader.Kind == ValueKind.Array)
            {
                WriteWithin(reader, inner, json, depth: 0);
                return true;
            }
            json.WriteStartObject();
            foreach (var attribute in inner.Attributes)
                new Part(attribute, table, scope).TryWrite(record, from, path, JsonEncodedText.Encode(attribute.Name, Encoder), json);
            json.WriteEndObject();
            return true;
        }

        /// <summary>Writes the selected parts of a value that lies in a list, where no path reaches.</summary>
        private static void WriteWithin(ValueReader value, Selection? parts, Utf8JsonWriter json, int depth)
        {
            if (depth > ValueReader.MaxDepth) throw ValueFormatException.TooDeep();
            if (parts is null || parts.Attributes.Any(attribute => attribute.Name == "*")) JsonRecordWriter.WriteValue(ref value, json, 0);
            else if (value.Kind == ValueKind.Array)
            {
                json.WriteStartArray();
                for (var left = value.ReadArray(); left > 0; left--, value.Skip()) WriteWithin(value, parts, json, depth + 1);
                json.WriteEndArray();
            }
            else if (value.Kind is ValueKind.Record or ValueKind.Map)
            {
                json.WriteStartObject();
                foreach (var attribute in parts.Attributes)
                {
                    var part = value;
                    if (!AttributePath.Enter(ref part, attribute.Name) || part.Kind == ValueKind.Undefined) continue;
                    json.WritePropertyName(attribute.Name);
                    WriteWithin(part, attribute.Inner, json, depth + 1);
                }
                json.WriteEndObject();
            }
            else json.WriteNullValue();
        }

        private static bool TryWriteValue(ReadOnlySpan<byte> value, JsonEncodedText? name, Utf8JsonWriter json)
        {
            if (value.IsEmpty || new ValueReader(value).Kind == ValueKind.Undefined) return false;
            if (name is { } property) json.WritePropertyName(property);
            JsonRecordWriter.WriteValue(value, json);
            return true;
        }

        private void Tick(Utf8JsonWriter json)
        {
            scope.Tick();
            if (json.BytesCommitted + json.BytesPending - _shared!.Start > MaxRelatedBytes)
                throw new OperationError(413, $"One record with its related records has at most {MaxRelatedBytes >> 20} MiB: search the related table instead");
        }

        private bool TryWriteRelated(in VisibleRecord record, JsonEncodedText? name, Utf8JsonWriter json)
        {
            Tick(json);
            var related = _related!.Shown(record.Record);
            if (!_derived!.IsList)
            {
                if (related.FirstOrDefault() is not { } one) return false;
                if (name is { } single) json.WritePropertyName(single);
                _inner!.Write(one, json);
                return true;
            }
            if (name is { } property) json.WritePropertyName(property);
            json.WriteStartArray();
            foreach (var one in related)
            {
                Tick(json);
                if (one is { } present) _inner!.Write(present, json);
                else json.WriteNullValue();
            }
            json.WriteEndArray();
            return true;
        }
    }
}
