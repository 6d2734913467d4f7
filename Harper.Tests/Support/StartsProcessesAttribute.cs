using Xunit.v3;

namespace Harper.Tests.Support;

/// <summary>Marks a spec, or a class of specs, that starts other programs. <c>./test.sh --slow</c> runs it.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class StartsProcessesAttribute : Attribute, ITraitAttribute
{
    public const string Trait = "Starts";

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Trait, "Processes")];
}
