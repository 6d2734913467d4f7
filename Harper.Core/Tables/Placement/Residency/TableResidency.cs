namespace Harper.Core.Residency;

/// <summary>Marks a spread table: one whose rows may lack values that other nodes hold. A table never loses the mark, even when its rule is taken back.</summary>
/// <param name="Changed">When the rule was set, on any node.</param>
/// <param name="IsFromSchema">A schema file of this node set the rule, so it ends when the file no longer has it.</param>
public sealed record TableResidency(ResidencyRule Rule, double Changed = 0, bool IsFromSchema = false)
{
    /// <summary>For a table without a rule of its own, which the configuration or single writes spread.</summary>
    public static readonly TableResidency Unset = new(ResidencyRule.Unset);

    /// <summary>When the last strict rule was set that the author of this one knew; 0: none, or this rule is strict itself.</summary>
    internal double Lifts { get; init; }

    /// <summary>The last border that this rule draws or lifts.</summary>
    private double Border => Rule.IsStrict ? Changed : Lifts;

    /// <summary>The newest rule wins, but only a rule that was set in knowledge of a border lifts it.</summary>
    public bool Supersedes(TableResidency? other) => other is null || ((Border, Changed).CompareTo((other.Border, other.Changed)) is var order
        && (order > 0 || (order == 0 && string.CompareOrdinal(Rule.Json, other.Rule.Json) > 0)));

    /// <summary>A rule that is set on a node which has <paramref name="before"/>.</summary>
    internal static TableResidency After(TableResidency? before, ResidencyRule rule, double now, bool isFromSchema) =>
        new(rule, Math.Max(now, Math.BitIncrement(before?.Changed ?? 0)), isFromSchema) { Lifts = rule.IsStrict ? 0 : before?.Border ?? 0 };
}
