using System.Runtime.InteropServices;
using System.Text.Json;
using Harper.Core.Constraints;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>
/// Fills in the defaults of a new record, for every API. An instance has the constant <see cref="AttributeDefaults"/> of one table, and is
/// safe for any thread. The defaults of SQL columns are expressions, so only the SQL session or the writer can compute them.
/// </summary>
internal sealed class DefaultValues
{
    private readonly List<(string Name, byte[] Value)> _all;
    private readonly ShapeCache _shapes = new();

    private DefaultValues(List<(string Name, byte[] Value)> all) => _all = all;

    /// <summary>Null: the table has none.</summary>
    public static DefaultValues? Of(TableDefinition table)
    {
        List<(string, byte[])> all = [];
        foreach (var (name, value) in AttributeDefaults.In(table.NestedTypes))
            if (table.Find(name) is { HasLeft: false } attribute && Encoded(attribute, table.NestedTypes, value, []) is { } encoded) all.Add((name, encoded));
        return all is [] ? null : new DefaultValues(all);
    }

    /// <summary>Why an attribute cannot have this default; null: it can.</summary>
    public static string? Problem(AttributeDefinition attribute, string? nestedTypes, JsonElement value)
    {
        List<string> problems = [];
        return value.ValueKind == JsonValueKind.Null || Encoded(attribute, nestedTypes, value, problems) is not null ? null : problems[0];
    }

    /// <summary>Empty: the attribute has none.</summary>
    public ReadOnlySpan<byte> Find(string attribute) => _all.Find(one => one.Name == attribute).Value;

    /// <summary>A record with the defaults of the attributes that it lacks. They come first, since the time slots stay at the end.</summary>
    /// <param name="only">Null: all attributes.</param>
    public EncodedRecord Fill(EncodedRecord record, IEnumerable<string>? only = null)
    {
        var defaults = only is null ? _all : _all.Where(one => only.Contains(one.Name));
        var filled = Missing(record, defaults, static one => one.Name, static one => one.Value, _shapes);
        filled?.AddAll(record);
        return filled?.Build() ?? record;
    }

    /// <summary>The same for a table that SQL has declared.</summary>
    public static EncodedRecord Fill(EncodedRecord record, TableDeclaration table, ConstraintJudge judge)
    {
        var columns = table.Columns.Where(column => column.HasDefault);
        var missing = Missing(record, columns, static column => column.Name, column => judge.DefaultOf(table, column), judge.Shapes);
        return missing is null ? record : RecordBuilder.Overlay(record, missing.Build(), judge.Shapes);
    }

    /// <summary>The defaults that a record lacks, or null if it lacks none. An explicit null is a value, and gets no default.</summary>
    private static RecordBuilder? Missing<T>(
        EncodedRecord record, IEnumerable<T> defaults, Func<T, string> nameOf, Func<T, ReadOnlyMemory<byte>> valueOf, ShapeCache shapes)
    {
        RecordBuilder? missing = null;
        foreach (var one in defaults)
        {
            var isGiven = RecordReader.TryFind(record, nameOf(one), out var given) && new ValueReader(given).Kind != ValueKind.Undefined;
            if (!isGiven) (missing ??= new(shapes)).Set(nameOf(one), valueOf(one).Span);
        }

        return missing;
    }

    private static byte[]? Encoded(AttributeDefinition attribute, string? nestedTypes, JsonElement value, List<string> problems)
    {
        var text = JsonMarshal.GetRawUtf8Value(value);
        if (attribute.IsPrimaryKey || attribute.IsWriteTime) problems.Add("the node gives this attribute its values");
        else if (attribute.Type == "Blob") problems.Add("a blob can have none");
        else if (text.Length > AttributeDefaults.MaxChars) problems.Add($"it has more than {AttributeDefaults.MaxChars} characters");
        if (problems.Count > 0) return null;
        var (encoded, one) = (new RecordBuffer(text.Length + 16), new TableDefinition
        {
            Id = 0,
            Name = default,
            PrimaryKey = "",
            Incarnation = Guid.Empty,
            Attributes = [attribute],
            NestedTypes = nestedTypes,
        });
        var json = new Utf8JsonReader(text);
        json.Read();
        AttributeCheck.Write(attribute, FieldType.Of(one)?.GetValueOrDefault(attribute.Name), ref json, encoded, problems);
        if (Counter.TryReadAdd(encoded.Written, out _)) problems.Add("an addition is no value");
        return problems.Count > 0 ? null : encoded.Written.ToArray();
    }
}
