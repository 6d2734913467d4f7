using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Harper.Tests.Support;

/// <summary>What a node logged, for specs about what is said and what is never said.</summary>
public sealed class CapturedLog : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    public IReadOnlyList<string> Lines => [.. _lines];

    public void Add(string line) => _lines.Enqueue(line);

    /// <summary>Waits for a line with all of these parts. Actors log by a message, so a line may come after the effect that it reports.</summary>
    public Task UntilAsync(params string[] parts) => Wait.UntilAsync(
        () => _lines.Any(line => parts.All(part => line.Contains(part, StringComparison.Ordinal))), $"the log says {string.Join(" and ", parts)}");

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Add($"{logLevel}: {formatter(state, exception)} {exception}");

    public void Dispose()
    {
    }
}
