using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>An index over several attributes, or over a computed one, whose entries this node has.</summary>
/// <param name="Id">Part of the keys of its entries; 0: it is yet to be built.</param>
/// <param name="Recipe">All that the entries depend on besides the records. The index is built anew when it changes.</param>
/// <param name="IsOwn">An operation asked for it, so it stays when no schema file does.</param>
internal sealed record DeclaredIndex(int Id, ImmutableArray<string> Attributes, string Recipe, bool IsOwn)
{
    public const int MaxAttributes = 8, MaxOfTable = 32;

    /// <summary>Stands in an entry for a missing value, before all others.</summary>
    public const byte Missing = 0x01;

    /// <summary>Stands in place of the values if one of them has no sure place in an index. It comes before all values.</summary>
    public static ReadOnlySpan<byte> Odd => [0, 0];

    /// <summary>Stands in place of the values if only this node and a replica together may know them. It comes after all values.</summary>
    public static ReadOnlySpan<byte> Loose => [0xFF, 0, 0];

    /// <summary>The entries lie under the id of their table with this bit, where earlier versions neither look nor write.</summary>
    private const int Apart = 0x4000_0000;

    public static int SpaceOf(int table) => table | Apart;

    public string Name => string.Join('+', Attributes);
}
