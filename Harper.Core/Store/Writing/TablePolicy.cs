using System.Buffers;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>
/// Checks clients' records against their table: names, types, required and additional attributes (R-SCH-10). There is one instance per table definition. The
/// problems of a request are collected per thread, since one thread reads the whole request without waiting.
/// </summary>
internal sealed class TablePolicy(TableDefinition table) : IAttributePolicy
{
    private const int MaxProblems = 20;

    [ThreadStatic]
    private static List<string>? _problems;

    [ThreadStatic]
    private static bool _isText;

    private readonly AttributeDefinition[] _required = RequiredOf(table);

    private readonly Dictionary<string, FieldType>? _nested = FieldType.Of(table);

    private readonly ColumnType? _keyColumn = table.Find(table.PrimaryKey)?.Column is { Narrows: true } column ? column : null;

    /// <summary>Null also for a sealed table, which refuses a former name.</summary>
    private readonly Renaming? _renaming = table.Sealed ? null : FormerNames.RenamingOf(table);

    public bool HasRequired => _required.Length > 0;

    /// <summary>The current record's key as the client sent it, if the key's declared type changed it; otherwise null.</summary>
    [ThreadStatic]
    private static byte[]? _sentKey;

    /// <summary>The attributes that a client must give to a new record.</summary>
    public static AttributeDefinition[] RequiredOf(TableDefinition table)
    {
        var defaults = DefaultValues.Of(table);
        return
        [
            .. from attribute in table.Attributes
               where !attribute.Nullable && !attribute.IsPrimaryKey && attribute.Assigned == AssignedTime.None
               where defaults is null || defaults.Find(attribute.Name).IsEmpty
               where table.Declaration?.Find(attribute.Name) is null or { HasDefault: false, Generated: null }
               select attribute,
        ];
    }

    private static List<string> Problems => _problems ??= [];

    public static string? FirstProblem => Problems.FirstOrDefault();

    public static ReadOnlySpan<byte> SentKey => _sentKey;

    /// <summary>Begins a request on this thread.</summary>
    /// <param name="isText">Texts are converted for attributes that are declared as numbers or booleans.</param>
    public static void Begin(bool isText = false)
    {
        Problems.Clear();
        _isText = isText;
    }

    public static void Refuse(string problem) => Problems.Add(problem);

    /// <summary>Ends the request, and throws if there were problems.</summary>
    public static void ThrowProblems()
    {
        if (Problems.Count == 0) return;
        var message = string.Join(". ", Problems.Take(MaxProblems));
        if (Problems.Count > MaxProblems) message += $". And {Problems.Count - MaxProblems} more";
        Problems.Clear();
        throw OperationError.Bad(message);
    }

    public AttributeTreatment TreatmentOf(string attribute)
    {
        if (AttributeNames.Problem(attribute) is { } problem) throw OperationError.Bad(problem);
        if (Declared(attribute) is not { } definition)
            return (table.Sealed && table.Derived.Find(attribute) is null) || IsFullText(attribute) ? AttributeTreatment.Convert : AttributeTreatment.Keep;
        if (definition.IsWriteTime) return AttributeTreatment.Skip;
        var takesAny = definition is { Type: null or "Any", Column: not { Narrows: true } };
        return takesAny && definition.Nullable && !definition.IsPrimaryKey ? AttributeTreatment.Keep : AttributeTreatment.Convert;
    }

    public UsualValue UsualOf(string attribute) => Declared(attribute) switch
    {
        { Column: { Family: TypeFamily.BigInt, IsArray: false } } => UsualValue.SmallInteger,
        { Column.Narrows: true } => UsualValue.None,
        { Type: "String" or "ID" or null } => UsualValue.Text,
        { Type: "Int" or "Long" or "Float" } => UsualValue.SmallInteger,
        _ => UsualValue.None,
    };

    /// <summary>Begins a record.</summary>
    public static void BeginRecord() => _sentKey = null;

    public void Write(string attribute, ref Utf8JsonReader json, RecordBuffer values)
    {
        if (Declared(attribute) is { } definition)
        {
            var nested = _nested?.GetValueOrDefault(definition.Name);
            if (definition.IsPrimaryKey) WriteKey(definition, nested, ref json, values);
            else if (!_isText || definition.Column is { Narrows: true } || !TextValue.TryWrite(definition.Type, ref json, values))
                AttributeCheck.Write(definition, nested, ref json, values, Problems);
            return;
        }
        Problems.Add($"Property {attribute} is not allowed{(IsFullText(attribute) ? ": it is a FullText field, which records do not hold" : "")}");
        JsonValueReader.Read(ref json, values);
    }

    /// <summary>An earlier version stored such a field as an attribute. A record that has it from then may be written back.</summary>
    private bool IsFullText(string attribute) => !table.IsUnchecked && FullTextFields.Find(table, attribute) is not null && table.Find(attribute) is null;

    /// <summary>The writer stores a value under a former name for the present attribute, so it must pass the checks of that one.</summary>
    private AttributeDefinition? Declared(string attribute) =>
        table.Find(_renaming?.Present(attribute) ?? attribute) is { HasLeft: false } definition ? definition : null;

    private static void WriteKey(AttributeDefinition key, FieldType? nested, ref Utf8JsonReader json, RecordBuffer values)
    {
        var isText = key.Type is "ID" or "String";
        if (key.Type is not (null or "Any") && json.TokenType is JsonTokenType.String or JsonTokenType.Number or JsonTokenType.StartArray && isText != (json.TokenType == JsonTokenType.String))
        {
            var sent = new RecordBuffer(32);
            var look = json;
            JsonValueReader.Read(ref look, sent);
            _sentKey = sent.Written.ToArray();
        }
        var start = values.Length;
        AttributeCheck.Write(key, nested, ref json, values, Problems);
        var written = values.Written[start..];
        // Nearly all keys are texts or small numbers, which need no conversion.
        if (written[0] != Token.Float64 && !isText && json.TokenType != JsonTokenType.EndArray) return;
        var converted = new ArrayBufferWriter<byte>(32);
        if (!Coercion.TryCast(written, key.Type, CoercionRules.Key, converted, out _)) return;
        values.Remove(start, written.Length);
        new ValueWriter(values).Raw(converted.WrittenSpan);
    }

    /// <summary>Checks a key that the record did not bring itself, as that of a URL.</summary>
    public void CheckKey(in EncodedRecord record)
    {
        if (_keyColumn is not null && RecordReader.TryFind(record, table.PrimaryKey, out var key)
            && ColumnCheck.ProblemOfKey(table.PrimaryKey, _keyColumn, key) is { } problem)
            Problems.Add(problem);
    }

    /// <summary>Checks that a whole record has the attributes that the table requires. Null values were already refused while reading.</summary>
    public void CheckRequired(Shape shape)
    {
        foreach (var attribute in _required)
            if (shape.IndexOf(attribute.Name) < 0) Problems.Add(AttributeCheck.RequiredProblem(attribute.Name));
    }

    public bool IsPartial(Shape shape)
    {
        foreach (var attribute in _required)
            if (shape.IndexOf(attribute.Name) < 0) return true;
        return false;
    }

    /// <summary>The required attributes that a record of this shape does not have.</summary>
    public IEnumerable<string> Lacking(Shape shape) => _required.Select(attribute => attribute.Name).Where(name => shape.IndexOf(name) < 0);
}
