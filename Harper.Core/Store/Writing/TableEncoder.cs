using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>
/// Turns the records of a request into writes to one table, directly from the bytes of the body. Each immutable table definition has one instance, which
/// <see cref="Of"/> finds and which all requests use at once.
/// </summary>
public sealed class TableEncoder
{
    private const string NoKey = "a valid hash attribute must be provided with update record: give each record its primary key";

    private static readonly ConditionalWeakTable<TableDefinition, TableEncoder> Encoders = [];

    private static readonly RecordKey EmptyKey = KeyCodec.FromText("");

    private readonly TableDefinition _table;
    private readonly TablePolicy _policy;
    private readonly JsonRecordReader _reader;
    private readonly ShapeCache _shapes = new();

    /// <summary>The forms of a write whose key was given, and of one whose key depends on the default of its column.</summary>
    private readonly (int Given, int Generated) _forms;

    /// <summary>The size of the last request's records relative to their JSON, as an estimate for the next request. Requests set it without a lock.</summary>
    private float _share = 1;

    private TableEncoder(TableDefinition table)
    {
        _table = table;
        _policy = new TablePolicy(table);
        Defaults = DefaultValues.Of(table);
        if (table.Declaration is { Life.Form: not 0 and var form } declared)
            _forms = (form, table.PrimaryKey == TableDeclaration.HiddenKey ? form : declared.FormWithDefaults());
        _reader = new JsonRecordReader(_shapes, new JsonRecordOptions
        {
            PrimaryKey = table.PrimaryKey,
            UpdatedTime = table.Attributes.FirstOrDefault(attribute => attribute.Assigned == AssignedTime.Updated)?.Name,
            CreatedTime = table.Attributes.FirstOrDefault(attribute => attribute.Assigned == AssignedTime.Created)?.Name,
            Dates = (IsDate(table, AssignedTime.Updated) ? TimeSlots.UpdatedIsDate : 0) | (IsDate(table, AssignedTime.Created) ? TimeSlots.CreatedIsDate : 0),
            Policy = _policy,
        })
        { UsualOf = _policy.UsualOf };
    }

    private static bool IsDate(TableDefinition table, AssignedTime assigned) =>
        table.Attributes.FirstOrDefault(attribute => attribute.Assigned == assigned)?.Type == "Date";

    public static TableEncoder Of(TableDefinition table) => Encoders.GetValue(table, static definition => new TableEncoder(definition));

    /// <summary>Reads a JSON array of records. A problem in one record refuses them all, and the error lists the problems.</summary>
    public void Read(ReadOnlyMemory<byte> records, WriteMode mode, double? expiresAt, IKeySource keys, WriteList writes)
    {
        var json = new Utf8JsonReader(records.Span, new JsonReaderOptions { MaxDepth = OperationEnvelope.MaxDepth });
        if (!json.Read() || json.TokenType != JsonTokenType.StartArray) throw OperationError.Bad("'records' must be an array");
        TablePolicy.Begin();
        var expected = (long)(records.Length * (double)_share) + 64;
        var buffer = new RecordBuffer((int)Math.Min(expected, 64 * 1024), expected);
        for (var index = 0; json.Read() && json.TokenType != JsonTokenType.EndArray; index++)
        {
            if (json.TokenType != JsonTokenType.StartObject) throw OperationError.Bad($"'records[{index}]' must be of type object");
            var write = ReadOne(ref json, mode, expiresAt, keys, buffer, writes, out var odd);
            if (odd is not null && mode == WriteMode.Insert) throw odd;
            writes.Add(write, SentKeyOf(write));
            writes.HasOddKeys |= odd is not null;
        }
        TablePolicy.ThrowProblems();
        _share = Math.Clamp(buffer.Total * 1.05f / records.Length, 0.1f, 1);
    }

    /// <summary>Reads one record, a JSON object.</summary>
    /// <param name="key">The record's key, which replaces one in the record; null: the key in the record, or a generated one.</param>
    /// <param name="isText">The record's values are texts, to be converted to the declared types.</param>
    /// <param name="cleared">Attributes that a patch removes unless it sets them.</param>
    public void Read(ReadOnlyMemory<byte> record, KeyName? key, WriteMode mode, IKeySource keys, WriteList writes, WriteCondition? condition = null, bool isText = false, IEnumerable<string>? cleared = null)
    {
        var json = new Utf8JsonReader(record.Span, new JsonReaderOptions { MaxDepth = OperationEnvelope.MaxDepth });
        if (!json.Read() || json.TokenType != JsonTokenType.StartObject) throw OperationError.Bad("A record must be an object");
        TablePolicy.Begin(isText);
        var buffer = new RecordBuffer(Math.Min(record.Length + 64, 64 * 1024), record.Length + 64);
        var write = ReadOne(ref json, mode, null, keys, buffer, writes, out var odd, key?.Key);
        // A single record may have every key that a URL can name.
        if (odd is not null && mode != WriteMode.Put && write.Key == EmptyKey) throw odd;
        if (cleared is not null)
        {
            write = write with { Value = Defaults?.Fill(write.Value, cleared) ?? write.Value };
            ImmutableArray<string> gone = [.. cleared.Where(name => write.Value.Shape.IndexOf(name) < 0)];
            foreach (var required in Lacking(write.Value.Shape).Intersect(gone)) TablePolicy.Refuse(AttributeCheck.RequiredProblem(required));
            write = write with { Value = Cleared(write.Value, gone) };
        }
        TablePolicy.ThrowProblems();
        writes.Add(write with { Condition = condition }, key is { } name ? name.Sent : SentKeyOf(write));
    }

    private RecordKey SentKeyOf(in LocalWrite write) =>
        TablePolicy.SentKey is { IsEmpty: false } sent ? KeyName.SentAs(sent, write.Key, _table.KeyType) : default;

    /// <summary>Adds the removed attributes as undefined. They come first, since the time slots stay at the end.</summary>
    private EncodedRecord Cleared(in EncodedRecord record, ImmutableArray<string> names)
    {
        var values = new RecordBuffer(names.Length * 3 + record.Values.Length + 16);
        var writer = new ValueWriter(values);
        foreach (var _ in names) writer.Undefined();
        writer.Raw(record.Values.Span);
        return new EncodedRecord(_shapes.Intern(names.AddRange(record.Shape.Names)), values.Written.ToArray());
    }

    /// <summary>Reads a JSON array of keys to delete.</summary>
    public void ReadKeys(ReadOnlyMemory<byte> ids, WriteList writes)
    {
        foreach (var name in RecordKeys.ReadNames(ids, _table.KeyCastType))
            writes.Add(new LocalWrite(_table.Name, name.Key, WriteMode.Delete, EncodedRecord.Empty), name.Sent);
    }

    /// <summary>
    /// Checks the upserts that create a record. Such a record must have the attributes that the table requires, and a key that new records may have.
    /// </summary>
    public void CheckNewRecords(WriteList writes, int from, IReadView view)
    {
        if (!_policy.HasRequired && !writes.HasOddKeys) return;
        TablePolicy.Begin();
        for (var index = from; index < writes.Count; index++)
        {
            var write = writes[index];
            if (!write.IsPartial && !writes.HasOddKeys) continue;
            // Only the committer knows what the earlier steps of the transaction leave.
            if (view.TryRead(_table, writes.NameOf(index), out _) || (from > 0 && writes.HasAmongFirst(from, write))) continue;
            if (write.Mode != WriteMode.Upsert) continue;
            if (writes.HasOddKeys && RecordReader.TryFind(write.Value, _table.PrimaryKey, out var key) && RecordKeys.Problem(key) is { } problem)
                writes.Replace(index, RowRules.Of(_table).WithOddKey(write) ?? throw problem);
            // The leader or a holder may have a record that is not here, and the writer refuses the write if there is none.
            if (_table.Allows(TableFeature.OfflineWrite)) _policy.CheckRequired(write.Value.Shape);
        }
        TablePolicy.ThrowProblems();
    }

    public bool HasRequired => _policy.HasRequired;

    /// <summary>Null: the table has none.</summary>
    internal DefaultValues? Defaults { get; }

    /// <inheritdoc cref="TablePolicy.Lacking"/>
    internal IEnumerable<string> Lacking(Shape shape) => _policy.Lacking(shape);

    /// <summary>The same write to another record.</summary>
    internal LocalWrite WithKey(in LocalWrite write, RecordKey key) => write with { Key = key, Value = WithKey(write.Value, key).Record };

    /// <param name="odd">Why a new record should not have the key that this one names; null: it may.</param>
    private LocalWrite ReadOne(
        ref Utf8JsonReader json, WriteMode mode, double? expiresAt, IKeySource keys, RecordBuffer buffer, WriteList writes, out OperationError? odd,
        RecordKey? known = null)
    {
        odd = null;
        JsonRecord read;
        TablePolicy.BeginRecord();
        try
        {
            read = _reader.Read(ref json, buffer);
        }
        catch (JsonException error)
        {
            throw OperationError.Bad(error.Message);
        }
        var (record, slots) = (read.Record, read.Slots);
        var (origin, isRandom, form) = (KeyOrigin.Given, false, _forms.Given);
        RecordKey key;
        if (known is { } given) (key, record) = WithKey(record, given);
        else if (!read.Key.IsEmpty && read.Key.Span[0] != 0xC0)
        {
            odd = RecordKeys.Problem(read.Key.Span);
            key = RecordKeys.Encode(read.Key.Span, buffer);
        }
        else if (mode == WriteMode.Update) throw OperationError.Bad(NoKey);
        else
        {
            if (writes.TellsKey && _table.Declaration?.Find(_table.PrimaryKey)?.Sequence is { } sequence)
            {
                throw OperationError.Bad($"The keys of '{_table.Name}' come from the sequence '{sequence}', so none is known before the commit: "
                    + "give the record a key, or insert it by REST, an operation or SQL");
            }

            if (keys is ICountedKeys counted)
            {
                origin = writes.TellsKey ? KeyOrigin.Told : KeyOrigin.Counted;
                if (writes.TellsKey) counted.LookAgain();
            }
            (key, record) = WithKey(record, keys.Next());
            (isRandom, form) = (keys is IRandomKeys, _forms.Generated);
        }
        if (known is not null || isRandom) _policy.CheckKey(record);
        if (!_table.Derived.Items.IsEmpty) record = WithoutDerived(record, key, writes.Derived);
        if (Defaults is not null && mode is WriteMode.Insert or WriteMode.Put && writes.Source == WriteSource.Client) record = Defaults.Fill(record);
        if (mode is WriteMode.Insert or WriteMode.Put && _policy.HasRequired) _policy.CheckRequired(record.Shape);
        return new LocalWrite(_table.Name, key, mode, record, slots, expiresAt)
        {
            HasAdds = read.HasAdds,
            KeyOrigin = origin,
            Form = form,
            HasRandomKey = isRandom,
            IsPartial = mode == WriteMode.Upsert && _policy.HasRequired && _policy.IsPartial(record.Shape),
            MayDescribeBlobs = JsonBlob.MayBeDescribedIn(record.Values.Span) && !_table.IsUnchecked,
        };
    }

    /// <summary>Leaves out computed and related attributes that are null or as a read shows them. Any other value for one of them is refused.</summary>
    private EncodedRecord WithoutDerived(EncodedRecord record, RecordKey key, IDerivedValues? shown)
    {
        foreach (var attribute in _table.Derived.Items)
        {
            if (!RecordReader.TryFind(record, attribute.Name, out var value)) continue;
            record = RecordBuilder.Without(record, attribute.Name, _shapes);
            // An enumerable attribute comes with every read, and may have changed since without any fault of the client.
            if (attribute.IsEnumerable || new ValueReader(value).Kind is ValueKind.Null or ValueKind.Undefined) continue;
            if (shown?.Shows(_table, key, record, attribute, value) != true) TablePolicy.Refuse($"Computed property {attribute.Name} may not be directly assigned a value");
        }
        return record;
    }

    /// <summary>Sets the key of a record that has none or another one. The time slots stay at the end.</summary>
    private (RecordKey Key, EncodedRecord Record) WithKey(in EncodedRecord record, RecordKey key)
    {
        var value = new RecordBuffer(64);
        KeyName.WriteValue(key, _table.KeyType, value);
        var at = record.Shape.IndexOf(_table.PrimaryKey);
        if (at < 0)
        {
            var bytes = new byte[value.Length + record.Values.Length];
            value.Written.CopyTo(bytes);
            record.Values.CopyTo(bytes.AsMemory(value.Length));
            return (key, new EncodedRecord(_shapes.Intern(record.Shape.Names.Insert(0, _table.PrimaryKey)), bytes));
        }
        if (RecordReader.TryFind(record, _table.PrimaryKey, out var present) && present.SequenceEqual(value.Written)) return (key, record);
        var builder = new RecordBuilder(_shapes);
        builder.AddAll(record);
        builder.Set(_table.PrimaryKey, value.Written);
        return (key, builder.Build());
    }
}
