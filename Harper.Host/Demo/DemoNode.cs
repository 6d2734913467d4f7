using System.Diagnostics;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Harper.Actors.Platforms;
using Harper.Core.Membership;
using Harper.Host.Composition;

namespace Harper.Host.Demo;

/// <summary>One node process of the demonstration: this same binary, with its own ports and folder, and a client for it.</summary>
internal sealed class DemoNode : IDisposable
{
    public const string User = "admin";

    private readonly string _host;
    private readonly DemoPorts _ports;
    private readonly string _folder;
    private readonly HttpClient _client;
    private readonly IReadOnlyDictionary<string, string> _extra;
    private Process? _process;

    /// <param name="host">Its name in the cluster: that of a numbered node, or a loopback address of its own.</param>
    public DemoNode(string name, string host, string folder, string password, IReadOnlyDictionary<string, string>? extra = null)
    {
        _extra = extra ?? new Dictionary<string, string>();
        Name = name;
        (_host, _ports, Address) = (host, DemoPorts.Of(host), NumberedNodes.Resolve(host));
        _folder = Path.Combine(folder, name);
        Password = password;
        _client = new HttpClient(new SocketsHttpHandler { PooledConnectionIdleTimeout = TimeSpan.FromSeconds(2) })
        {
            BaseAddress = new Uri(Url),
            Timeout = TimeSpan.FromSeconds(120),
        };
        var credentials = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{password}"));
        _client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", credentials);
    }

    public string Name { get; }

    public string Address { get; }

    /// <summary>The operations port.</summary>
    public string Url => $"http://{Address}:{_ports.Operations}/";

    public bool ServesPostgres { get; init; }

    public string PostgresAddress => $"{Address}:{_ports.Postgres}";

    public string Password { get; }

    public string LogFile => Path.Combine(_folder, "console.log");

    public int ProcessId => _process?.Id ?? throw new DemoFailure($"node {Name} was never started");

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Starts the process; <see cref="WaitUntilAnsweringAsync"/> waits until it serves.</summary>
    public void Start()
    {
        Directory.CreateDirectory(_folder);
        var start = new ProcessStartInfo(Environment.ProcessPath!) { RedirectStandardOutput = true, RedirectStandardError = true };
        if (Path.GetFileNameWithoutExtension(start.FileName) == "dotnet") start.ArgumentList.Add(typeof(DemoNode).Assembly.Location);
        start.ArgumentList.Add("run");
        foreach (var (key, value) in Settings().Concat(_extra)) start.Environment[key] = value;
        if (ServesPostgres) start.Environment["POSTGRES_PORT"] = PostgresAddress;
        _process = Process.Start(start) ?? throw new DemoFailure($"the process of node {Name} could not be started");
        _process.OutputDataReceived += Append;
        _process.ErrorDataReceived += Append;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public async Task WaitUntilAnsweringAsync(CancellationToken cancellation)
    {
        await DemoWait.UntilAsync($"node {Name} answers", TimeSpan.FromSeconds(120), async () =>
        {
            if (!IsRunning) throw new DemoFailure($"node {Name} stopped while starting:{Environment.NewLine}{LastLines()}");
            try
            {
                using var answer = await _client.GetAsync("health", cancellation);
                return answer.IsSuccessStatusCode;
            }
            catch (Exception failure) when (failure is HttpRequestException or SocketException)
            {
                return false;
            }
        }, cancellation);
    }

    /// <summary>Kills the process with SIGKILL, so that it can neither say goodbye nor flush.</summary>
    public async Task KillAsync()
    {
        if (_process is not { HasExited: false } process) return;
        process.Kill();
        await process.WaitForExitAsync();
    }

    /// <summary>Asks the process to stop, and kills it if it has not ended after five seconds.</summary>
    public async Task StopAsync()
    {
        if (_process is not { HasExited: false } process) return;
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        try
        {
            Platform.Current.AskToStop(process);
            await process.WaitForExitAsync(deadline.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            process.Kill();
        }
    }

    /// <summary>Runs an operation; a refusal is a failure of the demonstration, with the node's own words.</summary>
    public Task<JsonElement> RunAsync(object operation, CancellationToken cancellation) => RunAsync(operation, TimeSpan.Zero, cancellation);

    /// <param name="patience">For how long the operation is repeated while a node is too busy for it.</param>
    public async Task<JsonElement> RunAsync(object operation, TimeSpan patience, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            using var body = new StringContent(JsonSerializer.Serialize(operation), Encoding.UTF8, "application/json");
            using var answer = await _client.PostAsync(string.Empty, body, cancellation);
            var text = await answer.Content.ReadAsStringAsync(cancellation);
            if (answer.IsSuccessStatusCode) return JsonSerializer.Deserialize<JsonElement>(text);
            if (!JoinPatience.IsBusy((int)answer.StatusCode, text) || Stopwatch.GetElapsedTime(began) >= patience)
                throw new DemoFailure($"node {Name} answered {(int)answer.StatusCode}: {text}");
            await Task.Delay(JoinPatience.Pause, cancellation);
        }
    }

    public void Dispose()
    {
        _client.Dispose();
        _process?.Dispose();
    }

    private IEnumerable<KeyValuePair<string, string>> Settings() => new Dictionary<string, string>
    {
        ["ROOTPATH"] = Path.Combine(_folder, "hdb"),
        ["HDB_ADMIN_USERNAME"] = User,
        ["HDB_ADMIN_PASSWORD"] = Password,
        ["NODE_HOSTNAME"] = _host,
        ["REPLICATION_HOSTNAME"] = _host,
        // Nodes on one address can be told apart only by their certificates.
        ["REPLICATION_PORT"] = NumberedNodes.Includes(_host) ? "null" : $"{Address}:{_ports.Replication}",
        ["REPLICATION_SECUREPORT"] = NumberedNodes.Includes(_host) ? $"{Address}:{_ports.Replication}" : "null",
        ["OPERATIONSAPI_NETWORK_PORT"] = $"{Address}:{_ports.Operations}",
        ["HTTP_PORT"] = $"{Address}:{_ports.Rest}",
        ["LOGGING_STDSTREAMS"] = "true",
    };

    private void Append(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is null) return;
        lock (_folder) File.AppendAllText(LogFile, line.Data + Environment.NewLine);
    }

    private string LastLines()
    {
        lock (_folder) return File.Exists(LogFile) ? string.Join(Environment.NewLine, File.ReadLines(LogFile).TakeLast(10)) : "(no output)";
    }
}
