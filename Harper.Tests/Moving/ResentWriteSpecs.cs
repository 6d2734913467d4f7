using Harper.Tests.Components;
using Xunit;
using static Harper.Tests.Moving.ThreeNodes;

namespace Harper.Tests.Moving;

/// <summary>A browser sends a request again when its connection breaks, perhaps to another node, and tells no script (ADR 28).</summary>
public sealed class ResentWriteSpecs(ThreeNodes nodes) : IClassFixture<ThreeNodes>
{
    private readonly string _key = NewKey();

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    [InlineData(1, 2)]
    public async Task An_addition_that_reaches_two_nodes_should_count_once(int first, int second)
    {
        await AskAsync(nodes.A, Upsert(_key, 0));
        await nodes.UntilAllHaveAsync(_key, 0);
        var name = NewName();
        Assert.Equal((428, $"arbiter {nodes.A.Address}"), await AddAsync(0, name, "browser"));
        Assert.Equal((204, "ran"), await AddAsync(first, name, $"browser {nodes.A.Address}"));
        Assert.Equal((204, "replayed"), await AddAsync(second, name, $"browser {nodes.A.Address}"));
        await nodes.UntilAllHaveAsync(_key, 1);
    }

    [Fact]
    public async Task An_addition_should_run_on_either_side_of_a_cut_but_not_on_both()
    {
        await AskAsync(nodes.A, Upsert(_key, 0));
        await nodes.UntilAllHaveAsync(_key, 0);
        nodes.Isolate(nodes.C);
        try
        {
            foreach (var (arbiter, first, second) in new[] { (2, 2, 0), (0, 1, 2) })
            {
                var (name, attempt) = (NewName(), $"browser {nodes.All[arbiter].Address}");
                Assert.Equal((204, "ran"), await AddAsync(first, name, attempt));
                Assert.Equal((502, "unknown"), await AddAsync(second, name, attempt));
            }
        }
        finally
        {
            nodes.Rejoin(nodes.C);
        }

        await nodes.UntilAllHaveAsync(_key, 2);
    }

    /// <summary>A name is good for two seconds on each side of its time, and a busy machine needs all four.</summary>
    private static string NewName() => $"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + 1900}-{NewKey()}";

    private async Task<(int Status, string Outcome)> AddAsync(int node, string name, string attempt)
    {
        using var answer = await new NodeAt(nodes.All[node].Address).SendAsync(
            "PATCH", $"/Tally/{_key}", """{"count":{"__op__":"add","value":1}}""", headers: [("X-Harper-Request", name), ("X-Harper-Attempt", attempt)]);
        if ((int)answer.StatusCode == 408) throw new Support.MissedDeadlineException("the request came too late for its name");
        return ((int)answer.StatusCode, answer.Headers.GetValues("X-Harper-Outcome").Single());
    }
}
