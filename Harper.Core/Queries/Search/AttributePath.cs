using System.Collections.Immutable;
using System.Text;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>Finds an attribute of a record, also inside nested objects.</summary>
internal static class AttributePath
{
    private static readonly byte[] UndefinedBytes = [0xD4, 0, 0];

    /// <summary>The value of an absent attribute.</summary>
    public static ReadOnlySpan<byte> Undefined => UndefinedBytes;

    public static bool TryFind(in EncodedRecord record, ImmutableArray<string> path, out ReadOnlySpan<byte> value)
    {
        if (path.Length == 1) return RecordReader.TryFind(record, path[0], out value);
        value = TryReach(record, path, out var reader) ? reader.ReadRaw() : default;
        return !value.IsEmpty;
    }

    /// <summary>
    /// Moves a reader to the value. The same reader walks the whole path, since nested objects may refer to names that were defined earlier in the value.
    /// </summary>
    public static bool TryReach(in EncodedRecord record, ImmutableArray<string> path, out ValueReader reader)
    {
        var found = RecordReader.TryFind(record, path[0], out var value);
        reader = new ValueReader(value);
        for (var step = 1; found && step < path.Length; step++) found = Enter(ref reader, path[step]);
        return found;
    }

    /// <summary>The value at a path, given the value of its first attribute; empty: there is none.</summary>
    public static ReadOnlyMemory<byte> Within(ReadOnlyMemory<byte> first, ImmutableArray<string> path)
    {
        if (first.IsEmpty || path.Length == 1) return first;
        var reader = new ValueReader(first.Span);
        for (var step = 1; step < path.Length; step++)
            if (!Enter(ref reader, path[step])) return default;
        return reader.ReadRaw().ToArray();
    }

    /// <summary>Moves from an object to the value of one of its attributes.</summary>
    public static bool Enter(ref ValueReader reader, string name)
    {
        Span<byte> wanted = stackalloc byte[256];
        if (!Encoding.UTF8.TryGetBytes(name, wanted, out var length)) return false;
        wanted = wanted[..length];
        if (reader.Kind == ValueKind.Record)
        {
            var names = reader.ReadRecord();
            for (var left = names.Count; left > 0; left--)
            {
                if (names.Next().SequenceEqual(wanted)) return true;
                reader.Skip();
            }
            return false;
        }
        if (reader.Kind != ValueKind.Map) return false;
        for (var left = reader.ReadMap(); left > 0; left--)
        {
            var found = reader.Kind == ValueKind.Text ? reader.ReadText().SequenceEqual(wanted) : reader.ReadRaw().IsEmpty;
            if (found) return true;
            reader.Skip();
        }
        return false;
    }
}
