using System.Text.Json;
using Akka.Actor;
using Harper.Actors.Node;
using Harper.Actors.Operations.Backup;
using Harper.Core.Buckets;

namespace Harper.Actors.Buckets;

/// <summary>The bucket of a node: which one it is, and the writer of its chain (ADR 25). Without one there is no actor and no journal.</summary>
/// <param name="adopt">Starts the actor below the node.</param>
internal sealed class BucketFeature(BucketParts parts, Func<Props, Task<IActorRef>> adopt)
{
    private const string NamingFile = "naming.json";

    private static readonly TimeSpan LastRound = TimeSpan.FromSeconds(3);

    private readonly SemaphoreSlim _changing = new(1);
    private readonly Lock _gate = new();
    private volatile CancellationTokenSource _ending = new();
    private volatile BucketNaming? _naming = parts.Configured;
    private volatile ChainWriter? _writer;
    private volatile IActorRef? _actor;
    private Task _round = Task.CompletedTask;
    private double _wanted;
    private bool _hasStarted, _isStopped;

    public BucketParts Parts => parts;

    public BucketPeers Peers { get; } = new(parts);

    public BucketNaming? Naming => _naming;

    public ChainWriter? Writer => _writer;

    /// <summary>Why the last round failed; null: it did not.</summary>
    public string? Failure { get; set; }

    public BucketWord Word => _writer is { Sent: { } head } writer && writer.Naming.IsSame(_naming)
        ? new(head.Chain, _naming!.Url, head.Mark, _naming.Changed, writer.WritesAll) { Era = head.Era }
        : new(null, _naming?.Url, 0, _naming?.Changed ?? 0, _naming is { IsFromPeer: false });

    /// <summary>A bucket inside this node's strict places is not for the others.</summary>
    public BucketNaming? Offer => parts.IsInPlace || _naming is { IsInPlace: true } ? null : _naming;

    /// <summary>Reads what an operation or a peer has named before.</summary>
    public void Load()
    {
        var file = Path.Combine(parts.Folder, NamingFile);
        if (_naming is not null || !File.Exists(file)) return;
        var stored = JsonSerializer.Deserialize<BucketNaming>(File.ReadAllBytes(file));
        _naming = stored is { IsFromPeer: true } && parts.FromPeers == "none" ? null : stored;
    }

    /// <summary>Called when the node has joined, so that no chain begins for a node that never becomes a member.</summary>
    public Task StartAsync() => ChangeAsync(async () =>
    {
        _hasStarted = true;
        if (_naming is null) await EndJournalsAsync().ConfigureAwait(false);
    });

    /// <summary>Stores a naming, unless a newer one is here.</summary>
    public Task NameAsync(BucketNaming naming) => ChangeAsync(async () =>
    {
        if (naming.Changed <= _naming?.Changed) return;
        var isSame = naming.IsSame(_naming);
        if (!isSame) await GiveLastWritesAsync().ConfigureAwait(false);
        if (_naming is { IsFromPeer: false } own && (own.Url, own.Passphrase) == (naming.Url, naming.Passphrase)) naming = naming with { IsFromPeer = false };
        Directory.CreateDirectory(parts.Folder);
        await BackupOperations.WriteFileAsync(Path.Combine(parts.Folder, NamingFile), to => JsonSerializer.SerializeAsync(to, naming)).ConfigureAwait(false);
        _naming = naming;

        // A round may hang on the former bucket.
        if (!isSame) await _ending.CancelAsync().ConfigureAwait(false);
    });

    /// <summary>Lets the next round renew the mark, if it is before this time.</summary>
    public void Want(double time)
    {
        lock (_gate) _wanted = Math.Max(_wanted, time);
    }

    /// <summary>Waits until this node's mark has reached a time.</summary>
    public async Task ReachAsync(double time, CancellationToken cancellation)
    {
        Want(time);
        for (var pause = 10; Word.Mark < time; pause = Math.Min(2 * pause, 500))
        {
            if (Failure is null) Wake();
            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>Whether more is waiting.</returns>
    public Task<bool> RunRoundAsync()
    {
        lock (_gate)
        {
            if (_isStopped || !_round.IsCompleted) return Task.FromResult(false);
            var wanted = _wanted;
            var round = Task.Run(() => RoundAsync(wanted));
            _round = round;
            return round;
        }
    }

    public async ValueTask StopAsync()
    {
        await GiveLastWritesAsync().ConfigureAwait(false);
        lock (_gate) _isStopped = true;
        await _ending.CancelAsync().ConfigureAwait(false);
        await _round.WaitAsync(LastRound).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_round.IsCompleted) await CloseWriterAsync().WaitAsync(LastRound).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Waits only for a bucket that takes them at once.</summary>
    private async Task GiveLastWritesAsync()
    {
        if (_writer is null || Failure is not null) return;
        using var deadline = new CancellationTokenSource(LastRound);
        await ReachAsync(parts.Now, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Wake() => _actor?.Tell(new BucketActor.Wake(), ActorRefs.NoSender);

    private async Task ChangeAsync(Func<Task> change)
    {
        await _changing.WaitAsync().ConfigureAwait(false);
        try
        {
            await change().ConfigureAwait(false);
            Wake();
            if (!_hasStarted || _naming is null || _actor is not null) return;
            Directory.CreateDirectory(parts.Folder);
            _actor = await adopt(ActorProps.Of(() => new BucketActor(this)).WithDeploy(Deploy.Local)).ConfigureAwait(false);

            // No moment of a new database can be restored before its first base.
            parts.Node.Databases.Changed += (_, _) => Wake();
        }
        finally
        {
            _changing.Release();
        }
    }

    private async Task<bool> RoundAsync(double wanted)
    {
        var naming = _naming is { Url: not null } named && !parts.Members.Current.Records.IsRemoved(parts.Node.Self) ? named : null;
        if (naming is null && _writer is { } leaving && !_ending.IsCancellationRequested)
            await ((Task)leaving.RunAsync(parts.Now, _ending.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_ending.IsCancellationRequested || (_writer is { Naming: var used } && !(used.IsSame(naming) && used.IsFromPeer == naming!.IsFromPeer)))
        {
            await CloseWriterAsync().ConfigureAwait(false);
            _ending = new CancellationTokenSource();
        }

        try
        {
            Peers.Url = naming?.Url;
            if (naming is not null)
                return await (_writer ??= new ChainWriter(parts, naming, Peers, Wake)).RunAsync(wanted, _ending.Token).ConfigureAwait(false);
            await EndJournalsAsync().ConfigureAwait(false);
            return false;
        }
        finally
        {
            Peers.Tell(Word, Offer, _ending.Token);
        }
    }

    private async Task CloseWriterAsync()
    {
        await _ending.CancelAsync().ConfigureAwait(false);
        if (Interlocked.Exchange(ref _writer, null) is { } writer) await writer.CloseAsync().ConfigureAwait(false);
    }

    private Task EndJournalsAsync() => Task.WhenAll(parts.Node.Databases.All.Select(DatabaseFollower.EndAsync));
}
