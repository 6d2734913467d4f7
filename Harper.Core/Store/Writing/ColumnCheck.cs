using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>Checks a JSON value against the lengths and ranges of a <see cref="ColumnType"/>, and writes it in the form that the type stores.</summary>
internal static class ColumnCheck
{
    /// <summary>A long list of wrong values must not fill the memory with its problems.</summary>
    private const int MaxProblems = 1000;

    /// <summary>A buffer that has grown for a longer value is not kept for the next.</summary>
    private const int LongestKept = 4096;

    [ThreadStatic]
    private static RecordBuffer? _sent;

    /// <param name="needsElements">An array may have no null.</param>
    public static void Write(string attribute, ColumnType type, bool needsElements, ref Utf8JsonReader json, RecordBuffer values, List<string> problems)
    {
        if (!type.IsArray) WriteOne(attribute, type, ref json, values, problems);
        else if (json.TokenType == JsonTokenType.StartArray) WriteList($"{attribute}[*]", type, needsElements, ref json, values, problems);
        else Refuse(attribute, "an Array", ref json, values, problems);
    }

    /// <summary>Why a key that came beside its record cannot be one of this type; null: it can.</summary>
    public static string? ProblemOfKey(string attribute, ColumnType type, ReadOnlySpan<byte> key)
    {
        var stored = new RecordBuffer(64);
        return type.TryStore(key, stored) && ValueComparison.Compare(stored.Written, key) == 0 ? null : $"The key {attribute} must be {type.Wanted()}";
    }

    private static void WriteList(string place, ColumnType type, bool needsElements, ref Utf8JsonReader json, RecordBuffer values, List<string> problems)
    {
        var count = 0;
        for (var ahead = json; ahead.Read() && ahead.TokenType != JsonTokenType.EndArray; ahead.Skip()) count++;
        new ValueWriter(values).BeginArray(count);
        while (json.Read() && json.TokenType != JsonTokenType.EndArray)
        {
            if (json.TokenType == JsonTokenType.Null && !needsElements) new ValueWriter(values).Null();
            else WriteOne(place, type, ref json, values, problems);
        }
    }

    private static void WriteOne(string place, ColumnType type, ref Utf8JsonReader json, RecordBuffer values, List<string> problems)
    {
        if (type.Family == TypeFamily.Composite)
        {
            if (json.TokenType == JsonTokenType.StartObject) WriteComposite(place, type, ref json, values, problems);
            else Refuse(place, type.Wanted(), ref json, values, problems);
            return;
        }

        if (!type.Narrows)
        {
            WritePlain(place, type, ref json, values, problems);
            return;
        }

        var sent = _sent ??= new RecordBuffer(256);
        sent.Remove(0, sent.Length);
        var look = json;

        // A float would lose the last digits of a decimal, and its zeros at the end.
        if (json.TokenType == JsonTokenType.Number && type.Family == TypeFamily.Numeric) new ValueWriter(sent).Text(json.ValueSpan);
        else JsonValueReader.Read(ref look, sent);
        if (type.TryStore(sent.Written, values)) json = look;
        else Refuse(place, type.Wanted(), ref json, values, problems);
        if (sent.Length > LongestKept) _sent = null;
    }

    /// <summary>A field that the object leaves out is null.</summary>
    private static void WriteComposite(string place, ColumnType type, ref Utf8JsonReader json, RecordBuffer values, List<string> problems)
    {
        string[] names = [.. type.Fields.Select(field => field.Name)];
        var fields = new RecordBuffer?[names.Length];
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var name = json.GetString();
            var index = Array.IndexOf(names, name);
            json.Read();
            if (index < 0) Refuse($"{place}.{name}", $"left out, since {type.CompositeName} has no such field", ref json, new(16), problems);
            else if (json.TokenType == JsonTokenType.Null) fields[index] = null;
            else Write($"{place}.{name}", type.Fields[index].Type, needsElements: false, ref json, fields[index] = new(16), problems);
        }

        var writer = new ValueWriter(values);
        writer.BeginRecord(names);
        foreach (var field in fields)
        {
            if (field is null) writer.Null();
            else writer.Raw(field.Written);
        }
    }

    /// <summary>Only a whole attribute can take an increment, so an object is no number here.</summary>
    private static void WritePlain(string place, ColumnType type, ref Utf8JsonReader json, RecordBuffer values, List<string> problems)
    {
        if (json.TokenType == JsonTokenType.StartObject && NumberTypes.Wanted(type.PlainType) is { } number)
            Refuse(place, number, ref json, values, problems);
        else AttributeCheck.Write(new(0, place, type.PlainType), nested: null, ref json, values, problems.Count < MaxProblems ? problems : []);
    }

    private static void Refuse(string place, string wanted, ref Utf8JsonReader json, RecordBuffer values, List<string> problems)
    {
        if (problems.Count < MaxProblems)
            problems.Add(ExactValue.Is(ref json) ? $"Value in property {place} must be {wanted}" : AttributeCheck.TypeProblem(place, ref json, wanted));
        JsonValueReader.Read(ref json, values);
    }
}
