using Harper.Actors.Components;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Host.Components.Parts;

namespace Harper.Host.Components;

/// <summary>One version of a component with its code loaded.</summary>
internal sealed class LoadedComponent(ComponentManifest manifest, IReadOnlyList<DeclaredTable> tables, StaticSite site, ResourceDirectory directory) : IAsyncDisposable
{
    private readonly List<IRunningApplication> _code = [];
    private readonly List<IResource> _resources = [];
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The running requests, and one more until the version is replaced.</summary>
    private int _users = 1;

    public ComponentManifest Manifest { get; } = manifest;

    public IReadOnlyList<DeclaredTable> Tables { get; private set; } = tables;

    public StaticSite Site { get; } = site;

    public IReadOnlyList<IResource> Resources => _resources;

    public IReadOnlyList<IRunningApplication> Code => _code;

    public void Add(IRunningApplication code)
    {
        _code.Add(code);
        Tables = code.Tables ?? Tables;
        Manifest.Warnings.AddRange(code.Warnings);
        if (Manifest.ServesRest) _resources.AddRange(code.Resources.Select(resource => new Counted(resource, this, directory)));
    }

    /// <summary>Called once, when the directory no longer leads here. Completes when no request runs.</summary>
    public Task DrainAsync()
    {
        Leave();
        return _idle.Task;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var code in _code) await code.DisposeAsync().ConfigureAwait(false);
    }

    private bool TryEnter()
    {
        while (Volatile.Read(ref _users) is > 0 and var users)
            if (Interlocked.CompareExchange(ref _users, users + 1, users) == users) return true;
        return false;
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _users) == 0) _idle.SetResult();
    }

    /// <summary>A request finds its resource before its caller is logged in. If the version has ended meanwhile, the request goes to the next one.</summary>
    private sealed class Counted(IResource inner, LoadedComponent owner, ResourceDirectory directory) : IResource
    {
        public string Path => inner.Path;

        public IReadOnlyList<string> Methods => inner.Methods;

        public (Core.Identity.DatabaseName Database, Core.Identity.TableName Table)? ShownTable => inner.ShownTable;

        public bool WritesAsTable => inner.WritesAsTable;

        public bool HasParameters => inner.HasParameters;

        private IResource Successor => directory.All.GetValueOrDefault(Path) ?? throw OperationError.NotFound($"/{Path} is no longer served");

        public async ValueTask<ResourceAnswer> RunAsync(ResourceRequest request, CancellationToken cancellation)
        {
            if (!owner.TryEnter()) return await Successor.RunAsync(request, cancellation).ConfigureAwait(false);
            try
            {
                return await inner.RunAsync(request, cancellation).ConfigureAwait(false);
            }
            finally
            {
                owner.Leave();
            }
        }

        public IAsyncEnumerable<ResourceEvent> SubscribeAsync(ResourceRequest request, string? after, CancellationToken cancellation) =>
            (owner._idle.Task.IsCompleted ? Successor : inner).SubscribeAsync(request, after, cancellation);
    }
}
