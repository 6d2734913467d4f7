using Harper.Actors.Operations;
using Harper.Client;
using Harper.Core.Configuration;
using Harper.Host.Composition;
using Harper.Host.Configuration;

namespace Harper.Host.Embedding;

/// <summary>A node inside another program, and that program's connection to it. Harper.Embedded finds <see cref="StartAsync"/> by its name.</summary>
internal sealed class EmbeddedNode : IHarperConnection, IAsyncDisposable
{
    private static readonly Caller Owner = new(null, SuperUser: true);

    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _life;
    private volatile LocalConnection _connection;
    private volatile string? _loss;

    private EmbeddedNode(HarperHost host, HarperConfigLoader loader)
    {
        _connection = ConnectionTo(host);
        _life = LiveAsync(host, loader);
    }

    private LocalConnection Connection
    {
        get
        {
            if (_disposed.Task.IsCompleted) throw new ObjectDisposedException("HarperNode", "The node has stopped");
            return _loss is { } reason ? throw new HarperException(500, $"The node cannot go on: {reason}") : _connection;
        }
    }

    public static async Task<IHarperConnection> StartAsync(string rootPath, IDictionary<string, string?> settings, ILogger? log, CancellationToken cancellation)
    {
        var loader = LoaderOf(rootPath, settings, log);
        try
        {
            return new EmbeddedNode(await StartHostAsync(loader, cancellation).ConfigureAwait(false), loader);
        }
        catch (HostStartException failure)
        {
            throw new InvalidOperationException($"The node cannot start: {failure.Message}");
        }
    }

    public Task<Stream> RunAsync(ReadOnlyMemory<byte> operation, bool isRepeatable, CancellationToken cancellation) =>
        Connection.RunAsync(operation, isRepeatable, cancellation);

    public IAsyncEnumerable<RawEvent> SubscribeAsync(ReadOnlyMemory<byte> search, string? after, CancellationToken cancellation) =>
        Connection.SubscribeAsync(search, after, cancellation);

    public ValueTask DisposeAsync()
    {
        _disposed.TrySetResult();
        return new ValueTask(_life);
    }

    private async Task LiveAsync(HarperHost host, HarperConfigLoader loader)
    {
        while (true)
        {
            await using (host.ConfigureAwait(false))
                if (await Task.WhenAny(_disposed.Task, host.Lost, host.RestartAsked).ConfigureAwait(false) == host.Lost) _loss = await host.Lost.ConfigureAwait(false);
            if (_disposed.Task.IsCompleted || _loss is not null) return;
            try
            {
                host = await StartHostAsync(loader, CancellationToken.None).ConfigureAwait(false);
                _connection = ConnectionTo(host);
            }
            catch (Exception failure)
            {
                _loss = failure.Message;
                loader.Embedding!.Log?.LogCritical(failure, "The node did not start again");
                return;
            }
        }
    }

    private static Task<HarperHost> StartHostAsync(HarperConfigLoader loader, CancellationToken cancellation) =>
        HarperHost.StartAsync(loader, TextWriter.Null, TextWriter.Null, cancellation);

    private static LocalConnection ConnectionTo(HarperHost host) => new(host.Operations!, Owner, RootFolder.SpoolOf(host.Config), host.Stopping);

    /// <summary>The settings become flags, for which an unknown name is an error. They count more than the closed ports, and those more than the file.</summary>
    private static HarperConfigLoader LoaderOf(string rootPath, IDictionary<string, string?> settings, ILogger? log)
    {
        var closed = ConfigCatalogue.Keys.Where(key => key.Kind == ConfigCatalogue.HttpPort.Kind).ToDictionary(key => key.FlatName, _ => "null");
        closed["HOME"] = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        List<string> flags = [];
        foreach (var (key, value) in settings)
        {
            var name = key.Replace('.', '_');
            // A password that the program's own configuration lacks must not become the text "null".
            if (string.IsNullOrEmpty(value) && StartVariables.Has(name)) continue;
            flags.AddRange(value?.StartsWith("--", StringComparison.Ordinal) == true ? [$"--{name}={value}"] : [$"--{name}", value ?? "null"]);
        }
        return new HarperConfigLoader(closed, [.. flags, "--ROOTPATH", rootPath]) { Embedding = new EmbeddingProgram(log) };
    }
}
