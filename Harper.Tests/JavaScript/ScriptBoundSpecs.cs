using System.Net;
using Harper.Core.Outside;
using Harper.Host.JavaScript.Engine;
using Harper.Tests.Rest;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.JavaScript;

/// <summary>Code that runs wild costs its own caller the answer, and nobody else. The application is in <c>Applications/wild</c>.</summary>
public sealed class ScriptBoundSpecs
{
    [Fact, StartsProcesses]
    public async Task An_endless_loop_should_end_for_its_caller_alone()
    {
        await using var node = await ScriptNode.StartAsync("127.12.2.1", "wild", ("JAVASCRIPT_MAXISOLATES", "1"), ("JAVASCRIPT_MAXRUNTIME", "1500"));
        await Wait.UntilAsync(async () => (await node.SendAsync("GET", "/Wild/waiting")).Status == 200, "the code is warm");
        var bystander = node.ReadAsync("/Wild/wait");
        await Wait.UntilAsync(async () => await node.ReadAsync("/Wild/waiting") == "1", "another request waits in the isolate");
        await AssertStoppedAsync(node, "lateLoop", 503, "javascript.maxRunTime");
        await AssertStoppedAsync(node, "pattern", 503, "javascript.maxRunTime");
        await AssertStoppedAsync(node, "recursion", 500, "call stack");
        await node.ReadAsync("/Wild/release");
        Assert.Equal("\"released\"", await bystander);
    }

    [Fact, StartsProcesses]
    public async Task Memory_should_be_bounded_and_a_busy_isolate_should_get_a_second()
    {
        await using var node = await ScriptNode.StartAsync("127.12.2.2", "wild", ("JAVASCRIPT_MAXMEMORY", "48M"), ("JAVASCRIPT_MAXRUNTIME", "50s"));
        foreach (var deed in (string[])["grow", "sprint", "fill", "from", "repeat", "bytes"]) await AssertStoppedAsync(node, deed, 503, "javascript.maxMemory");
        await AssertStoppedAsync(node, "leak", 503, "replaced");
        await Wait.UntilAsync(async () => await node.ReadAsync("/Wild/isolate") == "0", "the isolate is replaced");
        Task loop = node.SendAsync("GET", "/Wild/loop");
        await Wait.UntilAsync(async () => await node.ReadAsync("/Wild/isolate") != "0", "another isolate answers");
        Assert.False(loop.IsCompleted);
        await node.Process.KillAsync();
        await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public void An_idle_isolate_that_gives_memory_back_should_not_count_as_exhausted()
    {
        using var engine = new V8Engine(48 << 20, new() { ["facts"] = (in _) => """{"env":{}}""" }, (_, _) => { });
        engine.Shrink();
        Assert.False(engine.IsExhausted);
    }

    [Theory]
    [InlineData("https://API.example.com/x", true)]
    [InlineData("https://a.b.example.org/", true)]
    [InlineData("http://192.0.2.7:81/", true)]
    [InlineData("https://notexample.org/", false)]
    [InlineData("https://api.example.com.example.net/", false)]
    [InlineData("http://198.51.100.1/", false)]
    [InlineData("ftp://api.example.com/", false)]
    public void Only_named_hosts_should_be_allowed(string url, bool allowed) => Assert.Equal(
        allowed, new AllowedHosts(["api.example.com", "*.example.org"], "hosts", new OutboundPolicy([IPNetwork.Parse("192.0.2.0/24")], "networks")).ProblemOf(url) is null);

    private static async Task AssertStoppedAsync(RestNode node, string deed, int status, string reason)
    {
        var answer = await node.SendAsync("GET", $"/Wild/{deed}");
        Assert.Contains(reason, answer.Text, StringComparison.Ordinal);
        Assert.Equal((status, 404), (answer.Status, (await node.SendAsync("GET", $"/Trace/{deed}")).Status));
    }
}
