using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[Slow, StartsProcesses]
[Collection(typeof(Alone))]
public sealed class LargeRowSecuritySpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Fact]
    public async Task Policies_should_have_the_same_effect_in_large_transactions()
    {
        using var buffer = new SmallBuffer();
        await RowSecuritySpecs.ComparePoliciesAsync(kennel);
    }
}
