using System.Runtime.CompilerServices;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Core.Memory;
using Harper.Core.Operations;

namespace Harper.Actors.Subscribers;

/// <summary>Admits the subscriptions of clients and applications, and counts what they hold of the memory for requests. Safe for any thread.</summary>
internal sealed class SubscriberRoom(MemoryBudget memory)
{
    /// <summary>What the buffers of a connection hold while its reader takes nothing.</summary>
    private const long ConnectionBytes = 96 << 10;

    /// <summary>What a subscriber may need to read and encode an event, before its size is known: the copies of a value of 1 MB.</summary>
    private const long TurnBytes = 10 << 20;

    private int _count, _waiting, _turns;
    private long _eventBytes;

    /// <summary>Gives a subscriber its actor; null: there is no tree of actors.</summary>
    public Action<Subscriber>? Adopt { get; init; }

    /// <summary>Makes the test whether a caller still has the rights that it has now.</summary>
    public Func<Caller, Func<bool>> RightsOf { get; init; } = static _ => static () => true;

    public int Most { get; init; } = (int)Math.Clamp(memory.Limit / ConnectionBytes, 500, 20_000);

    public ChangeSorters Sorters { get; } = new();

    /// <summary>For what subscriptions remember of their readers' records.</summary>
    public MemoryBudget Keys { get; } = new(memory.Limit / 4);

    /// <summary>The bytes of large events that are being made or sent.</summary>
    public long EventBytes => Interlocked.Read(ref _eventBytes);

    /// <summary>Reading begins while the events take less than this. They may go beyond it, since their size is known only afterwards.</summary>
    public long EventShare => memory.Limit / 3;

    /// <summary>Whether subscribers wait for memory that others hold.</summary>
    public bool IsCrowded => Volatile.Read(ref _waiting) > 0 || EventBytes > EventShare * 3 / 2;

    /// <summary>Whether more subscribers wait than a few rounds of cutting off would let through.</summary>
    public bool IsThronged => Volatile.Read(ref _waiting) > 50;

    /// <summary>Runs a subscription as long as it is read and its caller keeps its rights.</summary>
    /// <param name="subject">What it follows, for operators.</param>
    /// <param name="events">Makes its events, until <see cref="Subscriber.Ended"/>.</param>
    /// <exception cref="OperationError">401: the rights have changed. 503: there are too many, or the reader was cut off.</exception>
    public async IAsyncEnumerable<ResourceEvent> RunAsync(
        Caller caller, string subject, Func<Subscriber, IAsyncEnumerable<ResourceEvent>> events, [EnumeratorCancellation] CancellationToken cancellation)
    {
        try
        {
            if (Interlocked.Increment(ref _count) > Most)
                throw new OperationError(503, $"This node serves at most {Most} subscriptions: subscribe at another node") { RetryAfterSeconds = 5 };
            using var subscriber = new Subscriber(this, caller.User, subject, RightsOf(caller), cancellation);
            Adopt?.Invoke(subscriber);
            var source = events(subscriber).GetAsyncEnumerator(CancellationToken.None);
            await using var closing = source.ConfigureAwait(false);
            while (await subscriber.NextAsync(source).ConfigureAwait(false)) yield return source.Current with { For = subscriber };
        }
        finally
        {
            Interlocked.Decrement(ref _count);
        }
    }

    /// <param name="events">How many more bytes events take; negative: fewer.</param>
    /// <param name="keys">The same for what was taken of <see cref="Keys"/>.</param>
    public void Note(long events, long keys)
    {
        Interlocked.Add(ref _eventBytes, events);
        memory.Return(-events - keys);
    }

    /// <summary>Begins a turn to read and encode, if there is room. Without turns, every thread could make a large event at once.</summary>
    public bool TryEnter(bool isForced, bool isLight)
    {
        var room = isLight ? EventShare + (EventShare / 2) : EventShare;
        if (EventBytes + ((Interlocked.Increment(ref _turns) - 1) * TurnBytes) < room || isForced) return true;
        Leave();
        return false;
    }

    public void Leave() => Interlocked.Decrement(ref _turns);

    /// <summary>Waits for a turn. Subscribers that hold memory and read nothing are cut off meanwhile.</summary>
    public async Task WaitAsync(TimeSpan patience, bool isLight, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _waiting);
        try
        {
            // Waiters look at different times, so that each sees what the one before has taken.
            for (var until = Environment.TickCount64 + patience.TotalMilliseconds; !TryEnter(isForced: false, isLight);)
            {
                if (Environment.TickCount64 > until) throw MemoryBudget.Short();
                await Task.Delay(Random.Shared.Next(5, 200), cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }
}
