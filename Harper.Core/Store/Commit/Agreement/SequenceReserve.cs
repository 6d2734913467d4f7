using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Harper.Core.Constraints;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Agreement;

/// <summary>
/// The values of a busy sequence that the leader has drawn ahead, and gives out without a round (ADR 50). The stored counter stands behind them, so the loss
/// of the leader leaves a gap, and never gives a value twice.
/// </summary>
/// <param name="Given">The counter as its clients have moved it. It is known only once it has given a value.</param>
/// <param name="Left">How many values lie between that and the stored one.</param>
/// <param name="Streak">How many draws have followed each other without a rest.</param>
internal sealed record SequenceReserve(SequenceDeclaration Sequence, SequenceCounter Given, int Left, int Streak, long UsedAtMs)
{
    /// <summary>A sequence that nobody has drawn from for so long is not busy.</summary>
    public const int RestMs = 500;

    private const int FewestAhead = 32, MostAhead = 256;

    public bool IsBusy => Streak >= FewestAhead;

    private SequenceCounter Stored => Given.Following(Sequence).Take(Left).LastOrDefault(Given);

    /// <summary>By the name of a sequence. Every draw asks, and a schema may have thousands of tables.</summary>
    private static readonly ConditionalWeakTable<DatabaseSchema, ConcurrentDictionary<string, bool>> DrawnInRounds = [];

    /// <summary>That of a sequence whose stored counter is exact.</summary>
    public static SequenceReserve None(SequenceDeclaration sequence, long nowMs) => new(sequence, default, 0, 0, nowMs);

    /// <summary>Whether a round may draw from a sequence by itself, for the default of a column that a write lacks. Such a draw would pass a reserve.</summary>
    public static bool IsDrawnInRounds(SequenceDeclaration sequence, DatabaseSchema schema) =>
        DrawnInRounds.GetOrCreateValue(schema).GetOrAdd(sequence.Name, _ => HasDrawingColumn(sequence, schema));

    private static bool HasDrawingColumn(SequenceDeclaration sequence, DatabaseSchema schema) =>
        schema.TablesDrawingFrom(sequence.Name).Any(table => table.Columns.Any(column =>
            column.Sequence is not null ? column.Sequence == sequence.Name && column.Name != table.Key
            : column.MayDraw && column.Default!.Contains(sequence.Name, StringComparison.OrdinalIgnoreCase)));

    public bool HasRested(long nowMs) => nowMs - UsedAtMs > RestMs;

    /// <summary>How many values to draw beyond those that are asked for. None near the end of the sequence, where each counts.</summary>
    public int Ahead(int count) => !IsBusy || !Given.IsGiven || count > MostAhead || IsNearEnd(Given) ? 0 : Streak;

    /// <summary>How many values to draw in the background, so that no client waits for a distant quorum. 0 if enough are left.</summary>
    /// <param name="counter">About where the sequence stands.</param>
    public int Refill(SequenceCounter counter)
    {
        var wanted = Math.Max(Streak, FewestAhead);
        return Left > wanted / 2 || IsNearEnd(counter) ? 0 : wanted;
    }

    /// <summary>After a round has drawn so many values. The earlier ones become a gap if anything else has moved the counter.</summary>
    /// <param name="stored">The counter as it stood before them.</param>
    public SequenceReserve Filled(SequenceCounter stored, int drawn) =>
        stored == Stored ? this with { Left = Left + drawn } : this with { Given = stored, Left = drawn };

    /// <summary>Gives back what is left, unless anything else has moved the counter.</summary>
    public LocalWrite GivingBack() => Given.ToWrite(Sequence) with { Condition = Stored.ToCondition(Sequence) };

    /// <summary>After a draw that has gone to the stored counter, while nothing was left.</summary>
    public SequenceReserve Passed(long nowMs) => Without(0, nowMs) with { Given = default };

    /// <summary>After so many values, which it must have, were given out.</summary>
    public SequenceReserve Without(int count, long nowMs) => new(
        Sequence, Given.Following(Sequence).Take(count).LastOrDefault(Given), Left - count, HasRested(nowMs) ? 1 : Math.Min(Streak + 1, MostAhead), nowMs);

    private bool IsNearEnd(SequenceCounter counter) =>
        ((Int128)(Sequence.Increment > 0 ? Sequence.Most : Sequence.Least) - counter.Last) / Sequence.Increment < 4 * MostAhead;
}
