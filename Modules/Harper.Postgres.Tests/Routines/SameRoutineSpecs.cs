using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[Slow, StartsProcesses]
public sealed class SameRoutineSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Fact]
    public async Task Functions_and_procedures_should_give_the_results_of_PostgreSQL() =>
        await ScriptComparison.AssertSameAsync(await DatabasePair.CreateAsync(kennel, "functions"), "Routines/functions.sql", isExtended: true, kennel.Node);
}
