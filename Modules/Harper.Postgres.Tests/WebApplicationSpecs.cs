using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using Harper.Tests.Life;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>
/// Two web applications that were written for PostgreSQL, on three nodes behind one address. One node is away while they make their tables, and returns. Then
/// the leader is killed.
/// </summary>
[StartsProcesses]
public sealed class WebApplicationSpecs : IAsyncDisposable
{
    private const string Database = "site";

    private readonly string _prefix = Loopback.TakePrefix();
    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _client = new() { Timeout = 2 * Wait.Deadline };
    private readonly List<HostProcess> _nodes = [];
    private readonly List<Process> _servers = [];
    private Balancer? _balancer;

    private string Installed => field ??= Processes.InstallationOf(DatabasePair.Tools);

    private string[] Settings =>
    [
        $"--chdir={_folder.Path}", $"PGHOST={_balancer!.Address}", "PGPORT=5432", $"PGDATABASE={Database}", "PGUSER=admin",
        $"PGPASSWORD={SecuredNode.Password}", $"PATH={Installed}/bin:{Environment.GetEnvironmentVariable("PATH")}", $"NODE_PATH={Installed}/js/node_modules",
    ];

    [LongRunFact]
    public async Task Identity_should_apply_its_migrations_once_from_two_nodes_and_outlive_a_kill()
    {
        await StartWithOneAwayAsync();
        string[] sites = [$"http://{_prefix}.21:8000", $"http://{_prefix}.22:8000"];
        var identity = Path.Combine(Installed, "identity", "bin", "Debug", "net11.0", "identity.dll");
        await Task.WhenAll(sites.Select(site => ServeAsync(site, "dotnet", identity, "--urls", site)));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(sites[0], "register", "ann"));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(sites[1], "register", "ann"));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(sites[1], "login", "ann"));

        await ReturnAndKillAsync();

        // A pool finds out that a connection is broken when a request takes it.
        foreach (var site in sites) await Wait.UntilAsync(async () => await PostAsync(site, "login", "ann") == HttpStatusCode.OK, $"ann logs in at {site}");
        Assert.Equal(HttpStatusCode.OK, await PostAsync(sites[1], "register", "bob"));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(sites[0], "login", "bob"));
        await AssertEverywhereAsync("1|2", """SELECT (SELECT count(*) FROM "__EFMigrationsHistory"), count(*) FROM "AspNetUsers" """);
    }

    [LongRunFact]
    public async Task The_admin_of_Django_should_work_in_a_browser_and_outlive_a_kill()
    {
        await StartWithOneAwayAsync();
        Assert.Equal("", await RunAsync("bash", Path.Combine(DatabasePair.Tools, "django.sh")));
        Assert.EndsWith("sessions.0001_initial... OK\n", await RunAsync("python", "manage.py", "migrate"));
        Assert.Equal(
            "Superuser created successfully.\n",
            await RunAsync("DJANGO_SUPERUSER_PASSWORD=secret", "python", "manage.py", "createsuperuser", "--no-input", "--username=ann", "--email="));
        var site = $"http://{_prefix}.21:8000";
        await ServeAsync(site, "python", "manage.py", "runserver", "--noreload", new Uri(site).Authority);
        Assert.Equal("Tea?\n", await AskInBrowserAsync("Tea?"));

        await ReturnAndKillAsync();
        Assert.Equal("Milk? Tea?\n", await AskInBrowserAsync("Milk?"));
        await AssertEverywhereAsync("2|2", "SELECT (SELECT count(*) FROM django_admin_log), count(*) FROM polls_question");

        Task<string> AskInBrowserAsync(string question) => RunAsync("node", Path.Combine(DatabasePair.Tools, "admin.cjs"), site, question, "cookies.json");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            server.Kill(entireProcessTree: true);
            server.Dispose();
        }

        _balancer?.Dispose();
        foreach (var node in _nodes) await node.DisposeAsync();
        _client.Dispose();
        _folder.Dispose();
    }

    private async Task StartWithOneAwayAsync()
    {
        _nodes.AddRange(Enumerable.Range(1, 3).Select(number => new HostProcess($"{_prefix}.{number}", ("POSTGRES_PORT", "5432"))));
        _nodes.ForEach(node => node.GiveKey());
        await Task.WhenAll(_nodes.Select(node => node.StartAndWaitAsync()));
        await Voters.JoinAsync(_nodes);
        _balancer = new Balancer($"{_prefix}.10", [.. _nodes.Select(node => node.Address)]);
        await _nodes[2].StopAsync();
        await _balancer.UntilAsync(_nodes[2], "DOWN");
        await Voters.LeaderAsync(_nodes);
        Assert.Equal("", await RunAsync("createdb", "--maintenance-db=data", Database));
    }

    private async Task ReturnAndKillAsync()
    {
        await _nodes[2].StartAgainAsync();
        await _balancer!.UntilAsync(_nodes[2], "UP");
        var leader = await Voters.LeaderAsync(_nodes);
        await leader.KillAsync();
        await _balancer.UntilAsync(leader, "DOWN");
        await Voters.LeaderAsync(_nodes);
    }

    private async Task AssertEverywhereAsync(string rows, string query)
    {
        foreach (var node in _nodes)
        {
            if (!node.IsRunning) await node.StartAgainAsync();
            var said = "";
            await Wait.UntilAsync(
                async () => (said = await RunAsync("psql", "-XAt", "-h", node.Address, "-c", query)) == rows + "\n", $"{node.Address} has all",
                seen: () => said);
        }
    }

    private Task<string> RunAsync(params string[] command) => Kennel.RunAsync(_balancer!.Address, "env", [.. Settings, .. command]);

    /// <summary>Starts a web server, and waits until it answers.</summary>
    private async Task ServeAsync(string site, params string[] command)
    {
        var log = _folder.Below(new Uri(site).Host + ".log");
        var server = Processes.Start("sh", ["-c", "exec \"$@\" >\"$0\" 2>&1", log, "env", .. Settings, .. command]);
        _servers.Add(server);
        await Wait.UntilAsync(async () => server.HasExited || await PostAsync(site, "", "") is not null, $"{site} answers", 3 * Wait.Seconds);
        Assert.False(server.HasExited, await File.ReadAllTextAsync(log, TestContext.Current.CancellationToken));
    }

    /// <summary>Null: nobody listens.</summary>
    private async Task<HttpStatusCode?> PostAsync(string site, string path, string user)
    {
        try
        {
            var account = new { email = $"{user}@example.org", password = "Secret-1" };
            using var answer = await _client.PostAsJsonAsync($"{site}/{path}", account, TestContext.Current.CancellationToken);
            return answer.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
