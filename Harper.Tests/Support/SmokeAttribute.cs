using Xunit.v3;

namespace Harper.Tests.Support;

/// <summary>Stands in place of <see cref="StartsProcessesAttribute"/> on the few specs that start programs even in <c>./test.sh</c>.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class SmokeAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(StartsProcessesAttribute.Trait, "Smoke")];
}
