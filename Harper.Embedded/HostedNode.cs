using System.Runtime.CompilerServices;
using Harper.Client;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Harper.Embedded;

/// <summary>Starts a node with its host, or earlier at its first use. It stops when the container is disposed, so that other services can write while they stop.</summary>
internal sealed class HostedNode(IOptions<HarperNodeOptions> options) : IHostedService, IHarperConnection, IAsyncDisposable, IDisposable
{
    private readonly Lazy<Task<HarperNode>> _node = new(() => HarperNode.StartAsync(options.Value));

    public HarperClient CreateClient() => new(this, options.Value.Client);

    public Task StartAsync(CancellationToken cancellationToken) => NodeAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task<Stream> RunAsync(ReadOnlyMemory<byte> operation, bool isRepeatable, CancellationToken cancellation) =>
        await (await NodeAsync(cancellation).ConfigureAwait(false)).Connection.RunAsync(operation, isRepeatable, cancellation).ConfigureAwait(false);

    public async IAsyncEnumerable<RawEvent> SubscribeAsync(ReadOnlyMemory<byte> search, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var node = await NodeAsync(cancellation).ConfigureAwait(false);
        await foreach (var happened in node.Connection.SubscribeAsync(search, after, cancellation).ConfigureAwait(false)) yield return happened;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_node.IsValueCreated) return;
        // The caller that began the start was told of its failure.
        await ((Task)_node.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_node.Value.IsCompletedSuccessfully) await _node.Value.Result.DisposeAsync().ConfigureAwait(false);
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private Task<HarperNode> NodeAsync(CancellationToken cancellation) => _node.Value.WaitAsync(cancellation);
}
