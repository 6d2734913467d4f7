using Harper.Client;

namespace Harper.Embedded;

/// <summary>A whole node in this process. It runs until it is disposed.</summary>
public sealed class HarperNode : IAsyncDisposable
{
    private HarperNode(IHarperConnection connection, HarperClientOptions options) => (Connection, Client) = (connection, new HarperClient(connection, options));

    /// <summary>Calls the node without a socket, as a super_user.</summary>
    public HarperClient Client { get; }

    internal IHarperConnection Connection { get; }

    /// <summary>Starts a node that keeps its data in a folder and opens no port.</summary>
    /// <inheritdoc cref="StartAsync(HarperNodeOptions, CancellationToken)"/>
    public static Task<HarperNode> StartAsync(string rootPath, CancellationToken cancellation = default) =>
        StartAsync(new HarperNodeOptions { RootPath = rootPath }, cancellation);

    /// <exception cref="InvalidOperationException">The node cannot start. The message names the cause and the remedy.</exception>
    public static async Task<HarperNode> StartAsync(HarperNodeOptions options, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(options.RootPath);
        var rootPath = Path.GetFullPath(options.RootPath);
        Task<IHarperConnection> starting;
        // The node's timers and loops must not keep the request, the trace or the user interface thread that happened to start it.
        using (ExecutionContext.SuppressFlow())
            starting = Task.Run(() => NodeAssemblies.StartAsync(rootPath, options.Settings, options.Logger, cancellation), cancellation);
        return new HarperNode(await starting.ConfigureAwait(false), options.Client);
    }

    /// <summary>Stops the node and frees its folder. Every acknowledged write is kept.</summary>
    public ValueTask DisposeAsync() => ((IAsyncDisposable)Connection).DisposeAsync();
}
