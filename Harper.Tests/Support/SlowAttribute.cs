using Xunit.v3;

namespace Harper.Tests.Support;

/// <summary>Marks a spec or a class that costs too much for <c>./test.sh</c>. <c>./test.sh --slow</c> runs it.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SlowAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Cost", "Slow")];
}
