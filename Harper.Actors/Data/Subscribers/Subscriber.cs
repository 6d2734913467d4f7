using Akka.Actor;
using Harper.Actors.Resources;
using Harper.Actors.Users;
using Harper.Core.Operations;

namespace Harper.Actors.Subscribers;

/// <summary>
/// One subscription of a client or an application: the memory that it holds, and why it ends. Its events are made and sent by one thread at a time, beside the
/// <see cref="SubscribersActor"/>, which only looks at it and ends it.
/// </summary>
internal sealed class Subscriber : IDisposable, INoSerializationVerificationNeeded
{
    /// <summary>Less than this is not counted, since the limit of subscriptions bounds it.</summary>
    public const long FreeBytes = 32 << 10;

    private const long PatienceMs = 30_000, CrowdedPatienceMs = 1500, ThrongedPatienceMs = 300;

    private readonly SubscriberRoom _room;
    private readonly Func<bool> _hasRights;
    private readonly CancellationTokenSource _ended;
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private OperationError? _reason;
    private bool _hasTurn;
    private long _readBytes, _sentBytes, _counted, _keyBytes;

    /// <summary>Since when the reader has its event, and since when a piece of it waits for the network; 0: none does.</summary>
    private long _handedAt, _pieceAt;

    public Subscriber(SubscriberRoom room, string? user, string subject, Func<bool> hasRights, CancellationToken cancellation)
    {
        (_room, User, Subject, _hasRights) = (room, user, subject, hasRights);
        _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Ended = _ended.Token;
    }

    public string? User { get; }

    public string Subject { get; }

    public CancellationToken Ended { get; }

    public Task Done => _done.Task;

    /// <summary>Why this node has ended it; null: it has not.</summary>
    public OperationError? Reason => Volatile.Read(ref _reason);

    public long Events { get; private set; }

    public long Bytes => _counted + _keyBytes;

    public bool IsSending => Volatile.Read(ref _handedAt) != 0;

    /// <summary>Whether any subscribers of the node wait for memory.</summary>
    public bool IsInCrowd => _room.IsCrowded;

    /// <summary>Moves to the next event, unless the caller has lost its rights meanwhile.</summary>
    public async ValueTask<bool> NextAsync(IAsyncEnumerator<ResourceEvent> events)
    {
        (_handedAt, _pieceAt, _sentBytes) = (0, 0, 0);
        Count();
        EndTurn();
        try
        {
            if (Reason is null && !await events.MoveNextAsync().ConfigureAwait(false)) return false;
        }
        catch (OperationCanceledException) when (Reason is not null)
        {
            // The reason is thrown below.
        }

        if (Reason is null && !_hasRights()) End(LastingRights.Lost());
        if (Reason is { } reason) throw reason;
        (Events, _handedAt) = (Events + 1, Environment.TickCount64);
        return true;
    }

    /// <summary>Comes before each read, and begins a turn. A subscriber that holds memory goes on, because only that frees it.</summary>
    /// <param name="isLight">The turn is for small changes, which need not queue behind the large events of others.</param>
    public async ValueTask RoomAsync(bool isLight = false)
    {
        EndTurn();
        if (!_room.TryEnter(isForced: _counted > 0, isLight))
            await _room.WaitAsync(TimeSpan.FromMilliseconds(2 * PatienceMs), isLight, Ended).ConfigureAwait(false);
        _hasTurn = true;
    }

    /// <summary>Begins a turn only if that needs no wait.</summary>
    public bool TryRoom()
    {
        EndTurn();
        return _hasTurn = _room.TryEnter(isForced: _counted > 0, isLight: false);
    }

    /// <summary>Comes before each long wait.</summary>
    public void EndTurn()
    {
        if (_hasTurn) _room.Leave();
        _hasTurn = false;
    }

    /// <summary>Says how much of the log and of records the subscription holds now.</summary>
    public void Reads(long bytes)
    {
        _readBytes = bytes;
        Count();
    }

    /// <summary>Says how much the encoded event takes until the next one is asked for.</summary>
    public void Sends(long bytes)
    {
        _sentBytes = bytes;
        Count();
        EndTurn();
    }

    /// <summary>Says that a piece of the event goes to the network now. A reader in this process may pause as long as it likes.</summary>
    public void SendsPiece() => Volatile.Write(ref _pieceAt, Environment.TickCount64);

    /// <summary>Waits for a reader in this process. A wait that <see cref="Ended"/> has cancelled fails with the reason.</summary>
    public async ValueTask UntilEndedAsync(ValueTask waiting)
    {
        try
        {
            await waiting.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (Reason is { } reason)
        {
            throw reason;
        }
    }

    /// <summary>Says how much the subscription remembers of its reader's records. False: there is no room for that.</summary>
    public bool TryKeep(long bytes)
    {
        var more = (bytes / FreeBytes * FreeBytes) - _keyBytes;
        if (more == 0) return true;
        if (more < 0) _room.Keys.Return(-more);
        else if (!_room.Keys.TryTake(more)) return false;
        _room.Note(0, more);
        _keyBytes += more;
        return true;
    }

    /// <summary>Ends the subscription if its caller has lost its rights, or its reader does not read.</summary>
    public void Look()
    {
        var (now, handedAt, pieceAt) = (Environment.TickCount64, Volatile.Read(ref _handedAt), Volatile.Read(ref _pieceAt));
        if (!_hasRights()) End(LastingRights.Lost());
        else if (pieceAt != 0 && now - pieceAt > PatienceMs) End(CutOff($"it took nothing for {PatienceMs / 1000} s"));
        else if (handedAt != 0 && Volatile.Read(ref _counted) > 0 && _room.IsCrowded && (now - handedAt > CrowdedPatienceMs || HoldsUpMany()))
            End(CutOff("it did not take a large event while others waited for the memory"));

        // Stalled readers are found only as they get memory, a few at a time. So with many waiting, each round must be short.
        bool HoldsUpMany() => pieceAt != 0 && now - pieceAt > ThrongedPatienceMs && _room.IsThronged;
    }

    public void End(OperationError reason)
    {
        if (Ended.IsCancellationRequested || Done.IsCompleted || Interlocked.CompareExchange(ref _reason, reason, null) is not null) return;
        try
        {
            _ = _ended.CancelAsync();
        }
        catch (ObjectDisposedException)
        {
            // The subscription has just ended by itself.
        }
    }

    public void Dispose()
    {
        (_readBytes, _sentBytes) = (0, 0);
        Count();
        TryKeep(0);
        EndTurn();
        _done.TrySetResult();
        _ended.Dispose();
    }

    private static OperationError CutOff(string why) =>
        new(503, $"The reader was cut off, because {why}: go on after the last event") { RetryAfterSeconds = 2 };

    private void Count()
    {
        var bytes = _readBytes + _sentBytes > FreeBytes ? _readBytes + _sentBytes : 0;
        if (bytes == _counted) return;
        if (bytes > _counted && _room.EventBytes - _counted > 2 * _room.EventShare) End(CutOff("the events of other readers fill the memory"));
        _room.Note(bytes - _counted, 0);
        Volatile.Write(ref _counted, bytes);
    }
}
