using Harper.Actors.Routing;

namespace Harper.Actors.Subscriptions;

/// <summary>
/// Reads what a subscription needs piece by piece, and turns it into messages: first the copy, then the log by position. One stage of one stream calls it.
/// Every read is short, and nothing is read before the stream asks for it.
/// </summary>
internal sealed class SubscriptionPump
{
    private readonly SubscriptionOutput _output;
    private readonly CopyReader? _copy;
    private readonly LogReader _log;
    private readonly StreamGate? _gate;

    public SubscriptionPump(SubscriptionSource source, SubscriptionWork work)
    {
        Dialect = StreamDialect.For(source, work);
        _output = Dialect.Output;
        _copy = work.Copy is { } plan ? new CopyReader(source, plan, Dialect) : null;
        var takesRelays = work.Plan is { ByVersion: false, OnlyStarts: false, Carrier: not null };
        var replicas = source.Supplied is { } supplied ? new ReplicaLog(supplied, source.Database) { TakesRelays = takesRelays } : null;
        _log = new LogReader(source, work.Plan, Dialect, replicas);
        _gate = source.Spread is var (tables, peer) ? new StreamGate(tables, source.Database, peer) : null;
    }

    public StreamDialect Dialect { get; }

    public StreamStop Stop => _output.Stop;

    /// <summary>Something was read and not written whole, because contents of blobs go in between or something is stored first.</summary>
    private bool HasRest => _copy is { HasRest: true } || _log.HasRest || Dialect.HasRest;

    private bool IsAtLog => _copy is not { IsDone: false } && !HasRest;

    /// <summary>Returns when there is something to read, or a position to tell the peer.</summary>
    public Task ReadyAsync(CancellationToken cancellation)
    {
        // A cancelled stream may have sent only a part of the last read, so nothing may follow it.
        if (cancellation.IsCancellationRequested) return Task.FromCanceled(cancellation);
        if (_gate is { IsOpen: false }) return PassGateAsync(cancellation);
        return IsAtLog && !Dialect.Prepares ? _log.ReadyAsync(cancellation) : PrepareAsync(cancellation);
    }

    public SubscriptionBatch Read()
    {
        _output.Messages.Clear();
        if (_output.HasContents) return _output.ReadContents();
        if (Dialect.HasRest) return Dialect.ReadRest();
        return _copy is { IsDone: false } ? _copy.Read() : _log.Read();
    }

    private async Task PassGateAsync(CancellationToken cancellation)
    {
        await _gate!.OpenedAsync(cancellation).ConfigureAwait(false);
        await ReadyAsync(cancellation).ConfigureAwait(false);
    }

    private async Task PrepareAsync(CancellationToken cancellation)
    {
        if (HasRest && !_output.HasContents) Stop.Pass(intoBlobs: false);
        await Dialect.PrepareAsync(_log.After, IsAtLog, cancellation).ConfigureAwait(false);
        if (IsAtLog) await _log.ReadyAsync(cancellation).ConfigureAwait(false);
        else if (_copy is not null) await _copy.ReadyAsync(cancellation).ConfigureAwait(false);
    }
}
