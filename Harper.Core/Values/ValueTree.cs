using System.Buffers;
using System.Globalization;
using System.Text;

namespace Harper.Core.Values;

/// <summary>An encoded value taken apart. Parts of two values can be joined only so, because nested objects refer to earlier names.</summary>
/// <param name="Kind">A map counts as a record.</param>
/// <param name="Leaf">The encoded value; empty for a list or an object.</param>
/// <param name="Names">The names of an object's parts.</param>
internal sealed record ValueTree(ValueKind Kind, byte[] Leaf, string[] Names, ValueTree[] Parts)
{
    public static ValueTree Of(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        return Read(ref reader, 0);
    }

    public void Write(IBufferWriter<byte> output)
    {
        var writer = new ValueWriter(output);
        if (Kind == ValueKind.Array) writer.BeginArray(Parts.Length);
        else if (Kind == ValueKind.Record) writer.BeginRecord(Names);
        else writer.Raw(Leaf);
        foreach (var part in Parts) part.Write(output);
    }

    /// <summary>The parts of an object that JSON shows, by their names.</summary>
    public Dictionary<string, ValueTree> Members()
    {
        var members = new Dictionary<string, ValueTree>(Names.Length, StringComparer.Ordinal);
        for (var i = 0; i < Names.Length; i++)
            if (Parts[i].Kind != ValueKind.Undefined) members[Names[i]] = Parts[i];
        return members;
    }

    private static ValueTree Read(ref ValueReader reader, int depth)
    {
        if (depth > ValueReader.MaxDepth) throw ValueFormatException.TooDeep();
        var kind = reader.Kind;
        if (kind is not (ValueKind.Array or ValueKind.Record or ValueKind.Map)) return new ValueTree(kind, reader.ReadRaw().ToArray(), [], []);
        var given = kind == ValueKind.Record ? reader.ReadRecord() : default;
        var parts = new ValueTree[kind == ValueKind.Record ? given.Count : kind == ValueKind.Map ? reader.ReadMap() : reader.ReadArray()];
        var names = new string[kind == ValueKind.Array ? 0 : parts.Length];
        for (var i = 0; i < parts.Length; i++)
        {
            if (kind == ValueKind.Record) names[i] = Encoding.UTF8.GetString(given.Next());
            else if (kind == ValueKind.Map)
                names[i] = reader.Kind == ValueKind.Number
                    ? reader.ReadNumber().ToString(CultureInfo.InvariantCulture) : Encoding.UTF8.GetString(reader.ReadText());
            parts[i] = Read(ref reader, depth + 1);
        }
        return new ValueTree(kind == ValueKind.Array ? kind : ValueKind.Record, [], names, parts);
    }
}
