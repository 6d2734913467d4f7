using Harper.Core.Operations;
using Harper.Host.Components;
using Harper.Host.Configuration;

namespace Harper.Host.Restarts;

/// <summary>What a restart begins anew.</summary>
internal enum RestartKind
{
    /// <summary>The components, loaded from their folders while the ports stay open.</summary>
    Components,

    /// <summary>The whole process, with its configuration.</summary>
    Process,
}

/// <summary>Restarts this node.</summary>
internal sealed class OwnRestart(HarperConfigLoader loader, Deployments deployments)
{
    private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Differs after each start, which shows others that a restart has happened.</summary>
    public string Life { get; } = Guid.NewGuid().ToString();

    /// <summary>Peers connect before the start has ended, but a load balancer sends no requests until then.</summary>
    public bool HasStarted { get; set; }

    /// <summary>Completes when the owner of the process shall stop the node and start it again.</summary>
    public Task Asked => _asked.Task;

    /// <exception cref="OperationError">409: the node would not come back.</exception>
    public void CheckConfiguration()
    {
        if (loader.Load() is { Config: null } report) throw new OperationError(409, $"The node is not restarted, because it would not start again: {report.ErrorMessage}");
    }

    /// <exception cref="OperationError">The configuration is wrong, or a component does not load.</exception>
    public async Task RunAsync(RestartKind kind, CancellationToken cancellation)
    {
        if (kind == RestartKind.Process)
        {
            CheckConfiguration();
            _asked.TrySetResult();
        }
        else if (await deployments.ReloadAsync(cancellation).ConfigureAwait(false) is [_, ..] failures)
        {
            throw OperationError.Bad($"Not loaded, so what ran before goes on: {string.Join("; ", failures)}");
        }
    }
}
