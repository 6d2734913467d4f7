using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Harper.Host.Logging;

/// <summary>
/// Writes the log entries of the actor system and its actors into the node's log. The actor system's log bus owns this actor and restarts it after a failure;
/// the entry that caused the failure is lost.
/// </summary>
internal sealed class AkkaLogBridge : ReceiveActor
{
    private const string NumberKey = "harper-log-bridge";

    /// <summary>Akka makes a bridge by its type's name, so each finds its node's log here. A program may start several nodes at once.</summary>
    private static readonly ConcurrentDictionary<int, ILoggerFactory> Logs = new();
    private static int _lastNumber;

    private readonly ILoggerFactory _loggers;
    private readonly Dictionary<Type, ILogger> _byClass = [];

    public AkkaLogBridge()
    {
        _loggers = Logs.GetValueOrDefault(Context.System.Settings.Config.GetInt(NumberKey), NullLoggerFactory.Instance);
        Receive<LogEvent>(OnEvent);
        Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
    }

    /// <summary>Starts an actor system whose bridge writes to these loggers.</summary>
    public static ActorSystem StartSystem(string name, Config config, ILoggerFactory loggers)
    {
        var number = Interlocked.Increment(ref _lastNumber);
        Logs[number] = loggers;

        // Passed as configuration and not as a setup: with a setup Akka first looks for an app.config, and loads an XML reader for it.
        var system = ActorSystem.Create(name, ConfigurationFactory.ParseString($"{NumberKey} = {number}").WithFallback(config));
        system.RegisterOnTermination(() => Logs.TryRemove(number, out _));
        return system;
    }

    private void OnEvent(LogEvent entry)
    {
        if (!_byClass.TryGetValue(entry.LogClass, out var logger))
            _byClass[entry.LogClass] = logger = _loggers.CreateLogger(entry.LogClass.FullName ?? entry.LogClass.Name);
        var level = LevelOf(entry);
        if (logger.IsEnabled(level)) logger.Log(level, entry.Cause, "{Message} ({Source})", entry.Message?.ToString(), PathOf(entry.LogSource));
    }

    private static LogLevel LevelOf(LogEvent entry) => entry.LogLevel() switch
    {
        Akka.Event.LogLevel.DebugLevel => LogLevel.Debug,
        // Akka's own remarks, such as those on dead letters, appear only at debug level.
        Akka.Event.LogLevel.InfoLevel => entry.LogClass.Namespace?.StartsWith("Akka", StringComparison.Ordinal) is true ? LogLevel.Debug : LogLevel.Information,
        Akka.Event.LogLevel.WarningLevel => LogLevel.Warning,
        _ => LogLevel.Error,
    };

    /// <summary>Shortens <c>[akka://harper/user/node/peers#123]</c> to <c>node/peers</c>.</summary>
    private static string PathOf(string source)
    {
        var start = source.IndexOf("/user/", StringComparison.Ordinal);
        if (start < 0) return source;
        var end = source.IndexOf('#', start);
        return end < 0 ? source[(start + 6)..].TrimEnd(']') : source[(start + 6)..end];
    }
}
