using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Records;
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

    /// <inheritdoc cref="ValueCandidates.Uncast"/>
    internal byte[]? Sent { get; private init; }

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
    public static SearchOperand Of(ReadOnlySpan<byte> sent, string? type) => Of(sent, type, CoercionRules.Search, Comparator.Equals);

    /// <summary>The operand for "stored value, comparator, sent value".</summary>
    internal static SearchOperand Of(ReadOnlySpan<byte> sent, string? type, CoercionRules rules, Comparator comparator)
    {
        // A list with one element counts as that element, as in the original: an index cannot tell them apart.
        var reader = new ValueReader(sent);
        if (reader.Kind == ValueKind.Array && reader.ReadArray() == 1 && reader.Kind is not (ValueKind.Array or ValueKind.Record or ValueKind.Map)) sent = reader.ReadRaw();
        var candidates = Coercion.Of(sent, type, rules);
        if (comparator is not (Comparator.Equals or Comparator.NotEqual) && candidates.BoundFor(comparator) is var bound && bound != candidates.Value)
            return Exactly(bound);
        var others = ImmutableArray.CreateRange(candidates.Others, other => Exactly(other.Value));
        return new SearchOperand(candidates.Value) { Others = others, Sent = candidates.Uncast };
    }

    /// <summary>The operand as text, to search for it within values. An operand that has no text stays as it is.</summary>
    internal SearchOperand ToText()
    {
        if (Class is not (ValueClass.Number or ValueClass.Boolean)) return this;
        var value = new RecordBuffer(64);
        new ValueWriter(value).Text(ValueText.Of(_value, stackalloc byte[ValueText.MaxBytes]));
        return new SearchOperand(value.Written.ToArray());
    }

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
}
