using Xunit.v3;

namespace Harper.Tests.Support;

/// <summary>Marks a spec, or a class of specs, that starts other programs. <c>./test.sh --quick</c> leaves it out.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class StartsProcessesAttribute : Attribute, ITraitAttribute
{
    public const string Trait = "Starts";

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Trait, "Processes")];
}
