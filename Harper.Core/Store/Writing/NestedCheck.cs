using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>Checks a value against its declared type at every depth, and converts the dates, bytes, big integers and blobs within it.</summary>
internal sealed class NestedCheck
{
    /// <summary>A long list of wrong values must not fill the memory with its problems.</summary>
    private const int MaxProblems = 1000;

    /// <summary>A number with fewer characters is below 2^53, or has an exponent, so its type does not change it.</summary>
    private const int FewestRounded = 16;

    private readonly List<string> _path;
    private readonly List<string> _problems;
    private List<(long Start, long End, ReadOnlyMemory<byte> Value)>? _converted;
    private RecordBuffer? _buffer;

    private NestedCheck(string attribute, List<string> problems) => (_path, _problems) = ([attribute], problems);

    private string Place => string.Join('.', _path).Replace(".[*]", "[*]", StringComparison.Ordinal);

    private bool HasRoom => _problems.Count < MaxProblems;

    public static void Write(AttributeDefinition attribute, FieldType type, ref Utf8JsonReader json, RecordBuffer values, List<string> problems)
    {
        var check = new NestedCheck(attribute.Name, problems);
        var look = json;
        check.Check(type, ref look);
        var start = values.Length;
        look = json;
        // A key stays as it was sent, because that is how it is looked for.
        if (check._converted is null || attribute.IsPrimaryKey) JsonValueReader.Read(ref json, values);
        else check.WriteConverted(ref json, values);
        if (Counter.TryReadAdd(values.Written[start..], out _) && type.Fields is not null) check.Wrong(ref look, "an object");
    }

    private void Check(FieldType type, ref Utf8JsonReader json)
    {
        if (json.TokenType == JsonTokenType.Null || (ExactValue.Is(ref json) && new ValueReader(ExactValue.Read(json.ValueSpan)).Kind == ValueKind.Undefined))
        {
            if (type.IsRequired && HasRoom) _problems.Add(AttributeCheck.RequiredProblem(Place));
        }
        else if (type.Element is { } element) CheckList(element, ref json);
        else if (type.Fields is not null) CheckObject(type, ref json);
        else if (type.Values is { } allowed)
        {
            if (json.TokenType != JsonTokenType.String || !allowed.Contains(AttributeCheck.TextOf(ref json)))
                Wrong(ref json, $"one of {string.Join(", ", allowed.Take(20))}");
        }
        else if (AttributeTypes.IsKnown(type.Name)) CheckPlain(type.Name, ref json);
        if (json.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray) json.Skip();
    }

    private void CheckList(FieldType element, ref Utf8JsonReader json)
    {
        if (json.TokenType != JsonTokenType.StartArray)
        {
            Wrong(ref json, "an Array");
            return;
        }
        _path.Add("[*]");
        while (json.Read() && json.TokenType != JsonTokenType.EndArray) Check(element, ref json);
        _path.RemoveAt(_path.Count - 1);
    }

    private void CheckObject(FieldType type, ref Utf8JsonReader json)
    {
        if (json.TokenType != JsonTokenType.StartObject)
        {
            Wrong(ref json, "an object");
            return;
        }
        var lacking = type.Required.Count == 0 ? null : new HashSet<string>(type.Required, StringComparer.Ordinal);
        _path.Add("");
        while (json.Read() && json.TokenType != JsonTokenType.EndObject)
        {
            var name = _path[^1] = AttributeCheck.TextOf(ref json);
            json.Read();
            lacking?.Remove(name);
            if (type.Fields!.TryGetValue(name, out var field))
            {
                Check(field, ref json);
                continue;
            }
            if (type.IsSealed && HasRoom) _problems.Add($"Property {Place} is not allowed");
            json.Skip();
        }
        foreach (var name in lacking ?? Enumerable.Empty<string>())
        {
            _path[^1] = name;
            if (HasRoom) _problems.Add(AttributeCheck.RequiredProblem(Place));
        }
        _path.RemoveAt(_path.Count - 1);
    }

    private void CheckPlain(string type, ref Utf8JsonReader json)
    {
        if (ExactValue.Is(ref json))
        {
            if (AttributeCheck.ExactProblem(type, json.ValueSpan) is { } wanted) Wrong(ref json, wanted);
            return;
        }
        var start = json.TokenStartIndex;
        var mayChange = type is "Date" or "Bytes" or "BigInt" or "Blob"
            || (type is "Float" or "Long" && json.ValueSpan.Length >= FewestRounded && !json.ValueSpan.Contains((byte)'.'));
        if (mayChange && AttributeCheck.Convert(type, ref json, _buffer ??= new RecordBuffer(64)))
            (_converted ??= []).Add((start, json.BytesConsumed, _buffer.EndRecord()));
        else if (AttributeCheck.Expected(type, ref json) is { } expected) Wrong(ref json, expected);
    }

    private void Wrong(ref Utf8JsonReader json, string expected)
    {
        if (!HasRoom) return;
        _problems.Add(ExactValue.Is(ref json) ? $"Value in property {Place} must be {expected}" : AttributeCheck.TypeProblem(Place, ref json, expected));
    }

    /// <summary>Puts the converted values into the JSON as exact ones, because the objects of one value are encoded together.</summary>
    private void WriteConverted(ref Utf8JsonReader json, RecordBuffer values)
    {
        var origin = json.TokenStartIndex;
        using var document = JsonDocument.ParseValue(ref json);
        var sent = JsonMarshal.GetRawUtf8Value(document.RootElement);
        var exact = new ArrayBufferWriter<byte>(sent.Length + 64);
        using var writer = new Utf8JsonWriter(exact);
        var copied = 0;
        foreach (var (start, end, value) in _converted!)
        {
            exact.Write(sent[copied..(int)(start - origin)]);
            ExactValue.Write(value.Span, writer);
            writer.Flush();
            writer.Reset();
            copied = (int)(end - origin);
        }
        exact.Write(sent[copied..]);
        var reader = new Utf8JsonReader(exact.WrittenSpan);
        reader.Read();
        JsonValueReader.Read(ref reader, values);
    }
}
