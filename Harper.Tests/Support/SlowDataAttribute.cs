using System.Reflection;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace Harper.Tests.Support;

/// <summary>A row of a <see cref="SampledAttribute">sampled</see> theory that the sample leaves out.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class SlowDataAttribute(params object?[] data) : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker)
    {
        var isSampled = testMethod.IsDefined(typeof(SampledAttribute)) || testMethod.DeclaringType!.IsDefined(typeof(SampledAttribute));
        Assert.True(isSampled, "Put [Sampled] on this spec, or no run has all its rows.");
        return new(SampledAttribute.TakesSample ? [] : [new TheoryDataRow(data)]);
    }

    public override bool SupportsDiscoveryEnumeration() => true;
}
