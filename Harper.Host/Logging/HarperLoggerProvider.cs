using Microsoft.Extensions.Logging;

namespace Harper.Host.Logging;

/// <summary>Writes log entries as lines of Harper's form: <c>time [thread] [level] [tag]: message</c>.</summary>
/// <param name="also">Gets each entry too, without its secrets.</param>
internal sealed class HarperLoggerProvider(LogWriter writer, LogLevel level, TimeProvider time, ILogger? also = null) : ILoggerProvider
{
    public static ILoggerFactory CreateFactory(LogWriter writer, string level, TimeProvider time, ILogger? also = null, string? applicationLevel = null) =>
        new LoggerFactory(
            [new HarperLoggerProvider(writer, LogSeverity.FromName(level), time, also) { ApplicationLevel = LogSeverity.FromName(applicationLevel ?? level) }],
            new LoggerFilterOptions { MinLevel = LogLevel.Trace });

    public ILogger CreateLogger(string categoryName) => new Tagged(
        this, categoryName[(categoryName.LastIndexOf('.') + 1)..], IsForeign(categoryName),
        categoryName.StartsWith(ApplicationLoggers.Prefix, StringComparison.Ordinal));

    public void Dispose()
    {
    }

    /// <summary>Whether an entry comes from a library. Of libraries only warnings and errors are written.</summary>
    public static bool IsForeign(string category) =>
        category.StartsWith("Microsoft.", StringComparison.Ordinal) || category.StartsWith("System.", StringComparison.Ordinal);

    private sealed class Tagged(HarperLoggerProvider provider, string tag, bool foreign, bool ofApplication) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel level) => level != LogLevel.None && (level >= provider.Level || level == LogLevel.Critical
            || (ofApplication && level >= provider.ApplicationLevel)) && (!foreign || level >= LogLevel.Warning);

        public void Log<TState>(LogLevel level, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (eventId.Name != LogSeverity.Notify.Name && !IsEnabled(level)) return;
            var now = provider.Time.GetUtcNow().UtcDateTime;
            var text = formatter(state, exception);
            if (exception is not null) text = $"{text}: {exception}";
            text = LogRedaction.Redact(text);
            provider.Also?.Log(level, ofApplication ? LogSeverity.OfApplication : default, "{Source}: {Text}", tag, text);
            var line = $"{now:s}.{now:fff}Z [main/{Environment.CurrentManagedThreadId}] [{LogSeverity.NameOf(level, eventId)}] [{tag}]: {text}";
            provider.Writer.Write(now, line);
        }
    }

    private LogWriter Writer { get; } = writer;

    private ILogger? Also { get; } = also;

    private LogLevel Level { get; } = level;

    private LogLevel ApplicationLevel { get; init; } = level;

    private TimeProvider Time { get; } = time;
}
