using System.Collections.Immutable;
using Harper.Core.Search;

namespace Harper.Core.Values;

/// <summary>A stored value that equals a constant.</summary>
/// <param name="IsAmbiguous">Another constant may have been stored as this value too, as 9007199254740993 is as the float 9007199254740992.</param>
internal readonly record struct Candidate(byte[] Value, bool IsAmbiguous = false);

/// <summary>What <see cref="Coercion"/> makes of a constant. All values are encoded.</summary>
/// <param name="Value">The constant in the declared type, or as it was written if it cannot have that type.</param>
/// <param name="Others">The further stored values that equal it.</param>
internal sealed record ValueCandidates(byte[] Value, ImmutableArray<Candidate> Others)
{
    /// <summary>Of a constant that the rules refuse to cast. No stored value equals it, differs from it or has an order with it.</summary>
    public static readonly ValueCandidates Incomparable = new([], []);

    public bool IsComparable => Value.Length > 0;

    /// <summary>The declared type has changed the constant, as an Int changes "7".</summary>
    public bool IsCast { get; init; }

    /// <summary>The constant as it was written, if the cast gave it another kind and stored values may still have the written one.</summary>
    public byte[]? Uncast { get; init; }

    /// <summary>The numbers among the candidates are roundings of one number, so a range has all of them or none.</summary>
    public bool AreRoundings { get; init; }

    /// <summary>
    /// The value that takes the constant's place in "stored value, comparator, constant".
    /// If a Float has the candidates …992 and …993, <c>&lt;</c> and <c>&gt;=</c> take the first, and <c>&gt;</c> and <c>&lt;=</c> the second.
    /// </summary>
    public byte[] BoundFor(Comparator comparator)
    {
        var bound = Value;
        if (!AreRoundings) return bound;
        var outwards = comparator is Comparator.LessThanEqual or Comparator.GreaterThan ? 1 : -1;
        foreach (var (other, _) in Others)
            if (Coercion.KindOf(other) == ValueKind.Number && ValueComparison.Compare(other, bound) * outwards > 0) bound = other;
        return bound;
    }
}
