using System.Collections.Immutable;
using System.Text.Json;

namespace Harper.Core.Permissions;

/// <summary>A rule by row as it is written. It has no negation, so a claim that is missing can only take rows away.</summary>
internal abstract record RuleTerm
{
    public static readonly RuleTerm True = new Group(NeedsAll: true, []), False = new Group(NeedsAll: false, []);

    public abstract IEnumerable<Comparison> Comparisons { get; }

    internal sealed record Group(bool NeedsAll, ImmutableArray<RuleTerm> Parts) : RuleTerm
    {
        public override IEnumerable<Comparison> Comparisons => Parts.SelectMany(part => part.Comparisons);
    }

    /// <param name="Right">Is never an attribute.</param>
    /// <param name="WithAny">The right side may be a list, of which one element must fit.</param>
    internal sealed record Comparison(RuleOperand Left, RuleOperator How, RuleOperand Right, bool WithAny = false) : RuleTerm
    {
        public override IEnumerable<Comparison> Comparisons => [this];
    }
}

internal abstract record RuleOperand
{
    internal sealed record Stored(string Name) : RuleOperand;

    internal sealed record Literal(JsonElement Value) : RuleOperand;

    internal sealed record User : RuleOperand;

    internal sealed record Role : RuleOperand;

    internal sealed record Claim(ImmutableArray<string> Path) : RuleOperand;
}
