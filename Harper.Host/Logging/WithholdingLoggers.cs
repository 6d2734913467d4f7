using Microsoft.Extensions.Logging;

namespace Harper.Host.Logging;

/// <summary>Leaves out of log lines what callers have sent and what they are told, while the node may be outside of a strict place.</summary>
/// <param name="isOutside">Hears whether the line is about a path that was not found, which may lead to a strict table on other nodes.</param>
internal sealed class WithholdingLoggers(ILoggerFactory loggers, Func<bool, bool> isOutside) : ILoggerFactory
{
    private const string Withheld = "(withheld)";

    /// <summary>The classes that log requests, by the beginnings of their names.</summary>
    private static readonly string[] Serving =
    [
        "Harper.Actors.Operations.OperationDispatcher", "Harper.Host.Http.OperationsEndpoint", "Harper.Host.Http.Rest", "Harper.Actors.Mqtt",
        "Harper.Actors.Postgres",
    ];

    public ILogger CreateLogger(string categoryName) => Array.Exists(Serving, name => categoryName.StartsWith(name, StringComparison.Ordinal))
        ? new Logger(loggers.CreateLogger(categoryName), isOutside)
        : loggers.CreateLogger(categoryName);

    /// <summary>For lines of the node that go under the name of an application.</summary>
    public static ILogger Serve(ILoggerFactory loggers, string categoryName) =>
        loggers is WithholdingLoggers own ? own.Withholding(categoryName) : loggers.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
    }

    private Logger Withholding(string categoryName) => new(loggers.CreateLogger(categoryName), isOutside);

    private sealed class Logger(ILogger log, Func<bool, bool> isOutside) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => log.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => log.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var values = state as IEnumerable<KeyValuePair<string, object?>> ?? [];
            var isUnknown = values.Any(value => value is ("Status", 404)) && values.Any(value => value.Key == "Path");
            if (!isOutside(isUnknown)) log.Log(logLevel, eventId, state, exception, formatter);
            else log.Log(logLevel, eventId, LineOf(values, exception), null, static (line, _) => line);
        }

        private static string LineOf(IEnumerable<KeyValuePair<string, object?>> values, Exception? exception)
        {
            var line = values.FirstOrDefault(value => value.Key == "{OriginalFormat}").Value as string ?? Withheld;
            foreach (var (name, value) in values) line = line.Replace($"{{{name}}}", Shown(name, $"{value}"), StringComparison.Ordinal);
            return exception is null ? line : $"{line}: {exception.GetType()} {Withheld}{Environment.NewLine}{exception.StackTrace}";
        }

        private static string Shown(string name, string value) => name switch
        {
            "User" or "Status" or "Method" or "Client" or "More" => value,
            "Operation" => value.Split(' ') is [var only] ? only : value.Split(' ').FirstOrDefault(IsName) ?? Withheld,
            _ => Withheld,
        };

        private static bool IsName(string field) => field.StartsWith("operation=", StringComparison.Ordinal);
    }
}
