using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>An unchanged application from its package, with a folder for its files.</summary>
internal sealed class InstalledApplication(string name) : IDisposable
{
    public static readonly string Scripts = Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "Applications");

    private readonly string _installation = Processes.InstallationOf(Scripts, name);
    private readonly TemporaryFolder _work = new();

    public string Database { get; init; } = "with_" + name.Replace('-', '_');

    public TimeSpan Deadline { get; init; } = 5 * Wait.Deadline;

    public static bool HasSucceeded(string output) => output.EndsWith("done\n", StringComparison.Ordinal);

    public async Task CreateDatabaseAsync(string host)
    {
        using var probe = await PgProbe.LogInAsync(host);
        Assert.True(await probe.AskAsync($"CREATE DATABASE {Database}") == "CREATE DATABASE; ready I", probe.Complaint);
    }

    /// <summary>Runs a step that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string host, params string[] step)
    {
        var output = await TryRunAsync(host, step);
        Assert.True(HasSucceeded(output), $"{name} {step[0]} on {host}: {output}");
        return output;
    }

    public Task<string> TryRunAsync(string host, params string[] step) => Kennel.RunAsync(
        Deadline, host, "env", [$"PGDATABASE={Database}", $"APP={_installation}", $"WORK={_work.Path}", Path.Combine(Scripts, "run.sh"), name, .. step]);

    public void Dispose() => _work.Dispose();
}
