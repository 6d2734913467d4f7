using System.Collections.Immutable;

namespace Harper.Core.Records;

/// <summary>What JSON shows for a date, for bytes, for a blob of text, and for a big integer.</summary>
[Flags]
internal enum Disguise : byte { None = 0, DateText = 1, Base64 = 2, AnyText = 4, Number = 8 }

/// <summary>The disguises of attributes, as the last part of a message. An earlier version neither writes nor reads it.</summary>
internal static class Disguises
{
    public static readonly ImmutableSortedDictionary<string, Disguise> None = ImmutableSortedDictionary.Create<string, Disguise>(StringComparer.Ordinal);

    public static ImmutableSortedDictionary<string, Disguise> ReadRest(ref StoredReader from)
    {
        var read = None;
        for (var left = from.AtEnd ? 0 : from.Count(); left > 0; left--) read = read.SetItem(from.Text(), (Disguise)from.Byte());
        return read;
    }

    public static void Write(StoredWriter to, ImmutableSortedDictionary<string, Disguise> attributes)
    {
        to.Number(attributes.Count);
        foreach (var (name, disguises) in attributes)
        {
            to.Text(name);
            to.Byte((byte)disguises);
        }
    }
}
