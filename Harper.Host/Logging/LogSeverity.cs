using Microsoft.Extensions.Logging;

namespace Harper.Host.Logging;

/// <summary>The names of log levels in the configuration and the log. Entries of the level <c>notify</c> are always written.</summary>
internal static class LogSeverity
{
    /// <summary>Marks an entry that is written whatever the configured level, such as the node's start and stop.</summary>
    public static readonly EventId Notify = new(1, "notify");

    /// <summary>Marks an entry of an application for the program that runs the node.</summary>
    public static readonly EventId OfApplication = new(2, "application");

    public static LogLevel FromName(string name) => name switch
    {
        "trace" => LogLevel.Trace,
        "debug" => LogLevel.Debug,
        "info" => LogLevel.Information,
        "warn" => LogLevel.Warning,
        "error" => LogLevel.Error,
        _ => LogLevel.Critical,
    };

    public static string NameOf(LogLevel level, EventId id) => id.Name == Notify.Name ? "notify" : level switch
    {
        LogLevel.Trace => "trace",
        LogLevel.Debug => "debug",
        LogLevel.Information => "info",
        LogLevel.Warning => "warn",
        LogLevel.Error => "error",
        _ => "fatal",
    };
}
