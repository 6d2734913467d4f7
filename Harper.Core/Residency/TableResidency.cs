namespace Harper.Core.Residency;

/// <summary>Marks a spread table: one whose rows may lack values that other nodes hold. A table never loses the mark, even when its rule is taken back.</summary>
/// <param name="Changed">When the rule was set, on any node. The newest rule wins everywhere.</param>
/// <param name="IsFromSchema">A schema file of this node set the rule, so it ends when the file no longer has it.</param>
public sealed record TableResidency(ResidencyRule Rule, double Changed = 0, bool IsFromSchema = false)
{
    /// <summary>For a table without a rule of its own, which the configuration or single writes spread.</summary>
    public static readonly TableResidency Unset = new(ResidencyRule.Unset);

    public bool Supersedes(TableResidency? other) =>
        other is null || Changed > other.Changed || (Changed == other.Changed && string.CompareOrdinal(Rule.Json, other.Rule.Json) > 0);
}
