namespace Harper.Core.Positions;

/// <summary>What this node remembers of its copies to a node of v5 (rules 15, 22). The default stands for a node that never got one.</summary>
/// <param name="Start">The position at which the last copy began whose rows were all sent.</param>
/// <param name="Until">Changes of other nodes up to this version may have crossed that copy.</param>
/// <param name="Round">How often rows were copied. Each round makes them newer by one more step, or v5 would drop them.</param>
/// <param name="Open">After this position the log has crossing changes whose rows v5 may still need; null: it has none.</param>
/// <param name="SentAt">When the rows of the last round were read.</param>
/// <param name="IsOwed">A copy that v5 did not ask for has begun, and v5 has not confirmed it.</param>
public readonly record struct GivenCopy(double Start, double Until, int Round, double? Open, double SentAt, bool IsOwed)
{
    /// <summary>Grows each time that a further copy becomes due, by which a running session notices it. Not stored.</summary>
    internal int Dues { get; init; }

    internal GivenCopy Due() => this with { IsOwed = true, Dues = Dues + 1 };
}
