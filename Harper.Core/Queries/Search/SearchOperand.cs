using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>Values are compared with values of their own class only: text is neither above nor below a number.</summary>
public enum ValueClass : byte { Null, Boolean, Number, Text, Other }

/// <summary>The value that a condition compares with, in the forms that are needed: encoded, as an index key and as text.</summary>
public sealed class SearchOperand
{
    private readonly byte[] _value;
    private SoughtText? _sought;

    private SearchOperand(byte[] value)
    {
        _value = value;
        Class = ClassOf(value);
        var key = new RecordBuffer(64);
        if (Class is not ValueClass.Null && KeyCodec.FromValue(value, key)) IndexKey = key.Written.ToArray();
    }

    public ReadOnlySpan<byte> Value => _value;

    public ValueClass Class { get; }

    /// <summary>The value in ordered-binary form; null: the value is null, or of a kind that no index holds.</summary>
    public byte[]? IndexKey { get; }

    /// <summary>For a list: the index key of one of its elements, under which every record with the same list is found; null: there is none.</summary>
    internal byte[]? ElementKey
    {
        get
        {
            var reader = new ValueReader(_value);
            if (reader.Kind != ValueKind.Array) return null;
            for (var left = reader.ReadArray(); left > 0; left--)
            {
                if (ClassOf(reader.Kind) is not (ValueClass.Null or ValueClass.Other)) return new SearchOperand(reader.ReadRaw().ToArray()).IndexKey;
                reader.Skip();
            }
            return null;
        }
    }

    /// <summary>Other forms in which the same value may have been stored. A record with one of them matches too.</summary>
    public ImmutableArray<SearchOperand> Others { get; private init; } = [];

    /// <summary>The value as it was sent, if the declared type has converted it.</summary>
    internal SearchOperand? Sent { get; private init; }

    /// <summary>The UTF-8 of a text, empty for others.</summary>
    public ReadOnlySpan<byte> Text => Class == ValueClass.Text ? new ValueReader(_value).ReadText() : default;

    /// <summary>The text, prepared for the search within other texts. It is created at the first use.</summary>
    internal SoughtText Sought => _sought ??= new SoughtText(Text.ToArray());

    /// <param name="type">The declared type of the attribute or of its elements, to which the value is converted.</param>
    public static SearchOperand Of(JsonElement json, string? type)
    {
        var value = new RecordBuffer(64);
        JsonValueReader.Read(json, value);
        return Of(value.Written, type);
    }

    public static SearchOperand Of(string text)
    {
        var value = new RecordBuffer(64);
        new ValueWriter(value).Text(text);
        return new SearchOperand(value.Written.ToArray());
    }

    /// <param name="sent">A value of the dialect.</param>
    public static SearchOperand Of(ReadOnlySpan<byte> sent, string? type)
    {
        // A list with one element counts as that element, as in the original: an index cannot tell them apart.
        var reader = new ValueReader(sent);
        if (reader.Kind == ValueKind.Array && reader.ReadArray() == 1 && reader.Kind is not (ValueKind.Array or ValueKind.Record or ValueKind.Map)) sent = reader.ReadRaw();
        var converted = new RecordBuffer(64);
        var isConverted = KeyName.TryConvert(sent, type, converted, out var isRetyped);
        var value = isConverted ? converted.Written.ToArray() : sent.ToArray();
        var written = isRetyped ? new SearchOperand(sent.ToArray()) : null;
        var others = (type == "Float" ? FormsOfFloat(sent, value) : FormsOf(value, type))
            .Where(form => !form.AsSpan().SequenceEqual(value) && written?.Value.SequenceEqual(form) != true).Select(Exactly);
        return new SearchOperand(value) { Others = [.. written is null ? others : others.Prepend(written)], Sent = written };
    }

    /// <summary>The operand as text, to search for it within values. An operand that has no text stays as it is.</summary>
    internal SearchOperand ToText()
    {
        if (Class is not (ValueClass.Number or ValueClass.Boolean)) return this;
        var value = new RecordBuffer(64);
        new ValueWriter(value).Text(ValueText.Of(_value, stackalloc byte[ValueText.MaxBytes]));
        return new SearchOperand(value.Written.ToArray());
    }

    /// <summary>The least or the greatest of the forms that are numbers, so that a range has all of them or none.</summary>
    internal SearchOperand Outermost(bool isGreatest) => Class != ValueClass.Number ? this : Others.Where(form => form.Class == Class)
        .Aggregate(this, (outer, form) => ValueComparison.Compare(form.Value, outer.Value) * (isGreatest ? 1 : -1) > 0 ? form : outer);

    /// <summary>The operand with one more form.</summary>
    internal SearchOperand Or(SearchOperand other) => new(_value) { Others = [.. Others, other.Alone()] };

    /// <summary>An encoded value, in no other form.</summary>
    internal static SearchOperand Exactly(byte[] value) => new(value);

    /// <summary>The operand without its other forms.</summary>
    internal SearchOperand Alone() => new(_value);

    internal void Write(StoredWriter to)
    {
        to.Number(Others.Length);
        foreach (var form in Others.Prepend(this)) to.Counted(form._value);
    }

    internal static SearchOperand Read(ref StoredReader from)
    {
        var forms = new byte[from.Count() + 1][];
        for (var i = 0; i < forms.Length; i++) ValueLength.Check(forms[i] = from.Counted().ToArray(), 1);
        return new SearchOperand(forms[0]) { Others = [.. forms.Skip(1).Select(form => new SearchOperand(form))] };
    }

    public static ValueClass ClassOf(ReadOnlySpan<byte> value) => ClassOf(new ValueReader(value).Kind);

    internal static ValueClass ClassOf(ValueKind kind) => kind switch
    {
        ValueKind.Undefined or ValueKind.Null => ValueClass.Null,
        ValueKind.Boolean => ValueClass.Boolean,
        ValueKind.Number or ValueKind.BigInteger or ValueKind.Date => ValueClass.Number,
        ValueKind.Text => ValueClass.Text,
        _ => ValueClass.Other,
    };

    /// <summary>A rounded form with few digits is left out: such a float64 is that very number, not a longer one that was rounded.</summary>
    private static IEnumerable<byte[]> FormsOf(byte[] value, string? type) => OtherForms.Of(value, type)
        .Where(other => !other.IsRounded || !JsonNumber.IsTold(new ValueReader(other.Value).ReadNumber())).Select(other => other.Value);

    /// <summary>The conversion takes the digits from a number, and gives them to a text.</summary>
    private static ImmutableArray<byte[]> FormsOfFloat(ReadOnlySpan<byte> sent, byte[] converted) =>
        OtherForms.OfFloat(ClassOf(sent) == ValueClass.Number ? sent : converted);
}
