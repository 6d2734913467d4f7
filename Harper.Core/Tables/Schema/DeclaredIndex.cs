using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>An index over several attributes, over a computed one or of words, whose entries this node has.</summary>
/// <param name="Id">Part of the keys of its entries; 0: it is yet to be built.</param>
/// <param name="Recipe">All that the entries depend on besides the records. The index is built anew when it changes.</param>
/// <param name="IsOwn">An operation asked for it, so it stays when no schema file does.</param>
internal sealed record DeclaredIndex(int Id, ImmutableArray<string> Attributes, string Recipe, bool IsOwn)
{
    public const int MaxAttributes = 8, MaxOfTable = 32;

    /// <summary>The recipe of every index of words. Its number is that of the rules by which texts become words.</summary>
    public const string WordsRecipe = "words-2";

    /// <summary>The recipe of release 0.3.0. Such an index is rebuilt when its database opens.</summary>
    public const string FirstWordsRecipe = "words-1";

    /// <summary>Stands in an entry for a missing value, before all others.</summary>
    public const byte Missing = 0x01;

    /// <summary>Stands in place of the values if one of them has no sure place in an index. It comes before all values.</summary>
    public static ReadOnlySpan<byte> Odd => [0, 0];

    /// <summary>Stands in place of the values if only this node and a replica together may know them. It comes after all values.</summary>
    public static ReadOnlySpan<byte> Loose => [0xFF, 0, 0];

    /// <summary>The entries lie under the id of their table with this bit, where earlier versions neither look nor write.</summary>
    private const int Apart = 0x4000_0000;

    public static int SpaceOf(int table) => table | Apart;

    /// <summary>An index that is yet to be built.</summary>
    public static DeclaredIndex Of(ImmutableArray<string> attributes, bool isOfWords = false) => new(0, attributes, isOfWords ? WordsRecipe : "", IsOwn: false);

    /// <summary>A record has an entry for each word of the attributes, and not one for their values.</summary>
    public bool IsOfWords => Recipe is WordsRecipe or FirstWordsRecipe;

    /// <summary>It serves a declaration of SQL, and its only attribute is a label.</summary>
    public bool IsInternal => Attributes is [['/', ..]];

    public string Name => IsOfWords ? $"words({string.Join(", ", Attributes)})" : string.Join('+', Attributes);

    /// <summary>Whether both are of the same kind and attributes, whoever asked for them.</summary>
    public bool IsSameAs(DeclaredIndex other) => IsOfWords == other.IsOfWords && Attributes.SequenceEqual(other.Attributes);
}
