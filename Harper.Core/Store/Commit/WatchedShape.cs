using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Tells which values of the records of one shape have a former type. It sees every written value, so most are passed by their kind alone.</summary>
internal sealed class WatchedShape
{
    private static readonly FieldType Text = new("String", false);

    /// <summary>A bit for each kind that a value with this first byte may have. A reader for each value would cost more than the rest of the watch.</summary>
    private static readonly int[] KindsByFirstByte = [.. Enumerable.Range(0, 256).Select(first => first switch
    {
        Token.Unused or (>= Token.Extension8 and <= Token.Extension32) or (>= Token.FixExtension1 and <= Token.FixExtension16) => ~0,
        _ => 1 << (int)new ValueReader([(byte)first]).Kind,
    })];

    private readonly FieldType? _key;
    private readonly bool _isKeyText;
    private readonly FieldType?[] _types;
    private readonly int[] _kindsInDoubt;

    /// <param name="typeOf">Gives null for an attribute that is not watched.</param>
    public WatchedShape(Shape shape, string primaryKey, Func<string, FieldType?> typeOf)
    {
        (Shape, _key) = (shape, Compared(primaryKey));
        _isKeyText = _key?.Name == Text.Name;
        (_types, _kindsInDoubt) = (new FieldType?[shape.Count], new int[shape.Count]);
        for (var index = 0; index < shape.Count; index++)
            if (shape.Names[index] != primaryKey && Compared(shape.Names[index]) is { } type)
                (_types[index], _kindsInDoubt[index]) = (type, DeclaredForm.KindsThatMayDiffer(type));

        FieldType? Compared(string name) => typeOf(name) is var type && type?.Name == "ID" ? Text : type;
    }

    public Shape Shape { get; }

    /// <summary>Adds the attributes of a record of this shape that have a value of a former type.</summary>
    public void AddFormer(ReadOnlySpan<byte> values, ref List<string>? names)
    {
        for (var index = 0; index < _kindsInDoubt.Length; index++)
        {
            var length = ValueLength.Of(values);
            if (HasKind(values, _kindsInDoubt[index]) && DeclaredForm.Differs(values[..length], _types[index]!))
                (names ??= []).Add(Shape.Names[index]);
            values = values[length..];
        }
    }

    public bool IsFormer(RecordKey key)
    {
        if (_key is null || key.Span[0] >= TableState.FirstOfText == _isKeyText) return false;
        var value = new RecordBuffer(64);
        KeyName.WriteValue(key, null, value);
        return new ValueReader(value.Written).Kind != ValueKind.Array && DeclaredForm.Differs(value.Written, _key);
    }

    /// <summary>The first byte settles most values. That of a date does not tell its kind.</summary>
    private static bool HasKind(ReadOnlySpan<byte> value, int kinds) =>
        (kinds & KindsByFirstByte[value[0]]) != 0 && (kinds & (1 << (int)new ValueReader(value).Kind)) != 0;
}
