using System.Diagnostics;

namespace Harper.Tests.Support;

/// <summary>A real node process of this system.</summary>
internal sealed class HostProcess : NodeProcess
{
    private readonly Dictionary<string, string> _environment;

    public HostProcess(string address, params (string Key, string Value)[] environment)
        : base(address) => _environment = EnvironmentOf(this, environment);

    /// <summary>
    /// What stands before the program on its command line. A run under <c>nohup</c> or in the background hands down signals as ignored, so they are reset.
    /// </summary>
    public string[] Launcher { get; init; } = ["env", "--default-signal"];

    /// <summary>The <c>harper.dll</c> of the next start; null: that of this build.</summary>
    public string? Program { get; set; }

    /// <summary>The settings that every node of ours has in specs, with changes. An empty value removes a setting.</summary>
    public static Dictionary<string, string> EnvironmentOf(TestNode node, (string Key, string Value)[] changes)
    {
        var environment = new Dictionary<string, string>
        {
            ["ROOTPATH"] = node.Root, ["HDB_ADMIN_USERNAME"] = "admin", ["HDB_ADMIN_PASSWORD"] = "Abc1234!", ["NODE_HOSTNAME"] = node.Address,
            ["REPLICATION_PORT"] = "9933", ["LOGGING_STDSTREAMS"] = "true",
        };
        foreach (var (key, value) in changes)
            if (value.Length == 0) environment.Remove(key);
            else environment[key] = value;
        return environment;
    }

    public async Task<HostProcess> StartAndWaitAsync()
    {
        await StartAgainAsync();
        return this;
    }

    protected override ProcessStartInfo Command()
    {
        var start = new ProcessStartInfo(Launcher[0], [.. Launcher[1..], "dotnet", Program ?? typeof(Harper.Host.HostStartException).Assembly.Location]);
        foreach (var (key, value) in _environment) start.Environment[key] = value;
        return start;
    }
}
