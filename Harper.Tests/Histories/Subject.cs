using System.Collections.Concurrent;
using Harper.Tests.Support;

namespace Harper.Tests.Histories;

/// <summary>Something that many clients use at once, and the history of what they saw.</summary>
internal abstract class Subject
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(12);

    private static long _values;

    /// <summary>How many calls are recorded, and how many of them have no known outcome.</summary>
    public abstract (int All, int Open) Calls { get; }

    public abstract Task<Exchange> WriteAsync(TestNode node, Random random);

    public abstract Task<Exchange> ReadAsync(TestNode node);

    /// <summary>Null: the history is linearizable.</summary>
    public abstract string? Violation();

    protected static string NewValue() => $"v{Interlocked.Increment(ref _values)}";
}

internal abstract class Subject<TState>(string name, TState initial) : Subject
    where TState : class
{
    private readonly ConcurrentQueue<Call<TState>> _calls = new();

    public override (int All, int Open) Calls => (_calls.Count, _calls.Count(call => call.IsOpen));

    protected string Name => name;

    public override string? Violation() => Linearizability.Violation(initial, [.. _calls]) is { } found ? $"{GetType().Name} {name}: {found}" : null;

    /// <param name="effect">What the write does if it is taken.</param>
    /// <param name="refusal">The status by which it may be refused, and what that says of the state.</param>
    protected Exchange Wrote(Exchange exchange, string text, Func<TState, TState?> effect, (int Status, Func<TState, TState?> Effect)? refusal = null)
    {
        if (exchange.IsVoid) return exchange;
        var meaning = exchange.IsDone || exchange.IsOpen ? effect : exchange.Status == refusal?.Status ? refusal.Value.Effect : _ => null;
        _calls.Enqueue(new(exchange.Start, exchange.IsOpen ? double.PositiveInfinity : exchange.End, $"{text} {exchange}", meaning));
        return exchange;
    }

    /// <param name="seen">Reads the state out of the answer; null: the answer is none that a read may get.</param>
    protected Exchange Saw(Exchange exchange, Func<TState?> seen)
    {
        if (exchange.IsVoid || exchange.IsOpen) return exchange;
        var value = seen();
        _calls.Enqueue(new(exchange.Start, exchange.End, $"read {exchange}", state => state.Equals(value) ? state : null));
        return exchange;
    }
}
