using System.Runtime.CompilerServices;
using Xunit;
using Xunit.v3;

namespace Harper.Tests.Support;

/// <summary>A spec that only <c>./test.sh --long</c> runs. Other runs leave it out, so that it does not count as passed there.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class LongRunFactAttribute : FactAttribute, ITraitAttribute
{
    public LongRunFactAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Explicit = !LongRun.IsOn;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Run", "Long")];
}
