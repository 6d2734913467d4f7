using System.Diagnostics;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.WebConsole;

/// <summary>Runs the checks of Harper.Console, which are written in JavaScript because they drive a browser.</summary>
[StartsProcesses]
public sealed class ConsoleBrowserSpecs
{
    [Fact]
    public Task The_committed_bundle_should_be_what_the_sources_give() => RunAsync("check");

    [Fact]
    public async Task An_operator_should_build_use_and_mend_a_cluster_in_the_browser() => Assert.Matches(@"pass [1-9]\d+\s", await RunAsync("test"));

    [Fact]
    public async Task An_operator_should_manage_people_and_files() =>
        Assert.Matches(@"pass [1-9]", await RunAsync("people-and-files", ("PREFIX", Loopback.TakePrefix())));

    [Fact]
    public async Task An_operator_should_find_and_end_a_blocking_session() =>
        Assert.Matches(@"pass 1\s", await RunAsync("sessions-test", ("PREFIX", Loopback.TakePrefix())));

    [Fact]
    public async Task An_operator_should_see_constraint_violations_until_they_are_repaired() =>
        Assert.Matches(@"pass 1\s", await RunAsync("violations-test", ("PREFIX", Loopback.TakePrefix())));

    [Fact]
    public async Task The_console_and_the_client_should_speak_the_postgres_dialect() =>
        Assert.Matches(@"pass 4\s", await RunAsync("dialect-test", ("PREFIX", Loopback.TakePrefix())));

    [LongRunFact]
    public async Task People_should_sign_in_by_a_provider_and_the_administrator_without_it() => Assert.Matches(@"pass 1\s", await RunAsync("sign-in"));

    internal static async Task<string> RunAsync(string script, params (string Key, string Value)[] environment)
    {
        var start = new ProcessStartInfo(Path.Combine(Repository.Root, "Harper.Console", "run.sh"), [script])
        {
            RedirectStandardOutput = true, RedirectStandardError = true,
            Environment = { ["HARPER_DLL"] = typeof(Harper.Host.HostStartException).Assembly.Location, ["NO_COLOR"] = "1" },
        };
        foreach (var (key, value) in environment) start.Environment[key] = value;
        using var process = Processes.Start(start);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(15));
        await using var ending = deadline.Token.Register(() => process.Kill(entireProcessTree: true));
        // The streams end with the process, so what it said is also shown when it had to be killed.
        var output = string.Concat(await Task.WhenAll(process.StandardOutput.ReadToEndAsync(CancellationToken.None), process.StandardError.ReadToEndAsync(CancellationToken.None)));
        await process.WaitForExitAsync(CancellationToken.None);
        Assert.True(process.ExitCode == 0, output);
        return output;
    }
}
