using Harper.Core.Constraints;
using Harper.Core.Schema;

namespace Harper.Core.Agreement;

/// <summary>
/// The values of a busy sequence that the leader has drawn ahead, and gives out without a round (ADR 40). The stored counter stands behind them, so the loss
/// of the leader leaves a gap, and never gives a value twice.
/// </summary>
/// <param name="Given">The counter as its clients have moved it.</param>
/// <param name="Left">How many values lie between that and the stored one.</param>
/// <param name="Streak">How many draws have followed each other without a rest.</param>
internal sealed record SequenceReserve(SequenceDeclaration Sequence, SequenceCounter Given, int Left, int Streak, long UsedAtMs)
{
    /// <summary>A sequence that nobody has drawn from for so long is not busy.</summary>
    public const int RestMs = 500;

    private const int FewestAhead = 32, MostAhead = 256;

    /// <summary>That of a sequence whose stored counter is exact.</summary>
    public static SequenceReserve None(SequenceDeclaration sequence, long nowMs) => new(sequence, default, 0, 0, nowMs);

    public bool HasRested(long nowMs) => nowMs - UsedAtMs > RestMs;

    /// <summary>How many values to draw beyond those that are asked for. None near the end of the sequence, where each counts.</summary>
    public int Ahead(int count)
    {
        var room = ((Int128)(Sequence.Increment > 0 ? Sequence.Most : Sequence.Least) - Given.Last) / Sequence.Increment;
        return Streak < FewestAhead || count > MostAhead || room < 4 * MostAhead ? 0 : Math.Min(Streak, MostAhead);
    }

    /// <summary>After a round has drawn so many values.</summary>
    /// <param name="stored">The counter as it stood before them.</param>
    public SequenceReserve Filled(SequenceCounter stored, int drawn) => this with { Given = Left > 0 ? Given : stored, Left = Left + drawn };

    /// <summary>After so many values, which it must have, were given out.</summary>
    public SequenceReserve Without(int count, long nowMs) => new(
        Sequence, Given.Following(Sequence).Take(count).LastOrDefault(Given), Left - count, HasRested(nowMs) ? 1 : Math.Min(Streak + 1, MostAhead), nowMs);
}
