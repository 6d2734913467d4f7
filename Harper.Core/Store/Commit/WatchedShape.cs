using System.Runtime.CompilerServices;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Tells which values of the records of one shape have a former type. It sees every written value, so most are passed by their kind alone.</summary>
internal sealed class WatchedShape
{
    private static readonly FieldType Text = new("String", false);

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

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsFormer(int index, ReadOnlySpan<byte> value) =>
        _types[index] is { } type && (_kindsInDoubt[index] & (1 << (int)new ValueReader(value).Kind)) != 0 && DeclaredForm.Differs(value, type);

    public bool IsFormer(RecordKey key)
    {
        if (_key is null || key.Span[0] >= TableState.FirstOfText == _isKeyText) return false;
        var value = new RecordBuffer(64);
        KeyName.WriteValue(key, null, value);
        return new ValueReader(value.Written).Kind != ValueKind.Array && DeclaredForm.Differs(value.Written, _key);
    }
}
