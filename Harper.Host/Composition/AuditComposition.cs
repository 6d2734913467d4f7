using Harper.Actors.Operations;
using Harper.Core.Configuration;
using Harper.Host.Configuration;
using Harper.Host.Logging;

namespace Harper.Host.Composition;

/// <summary>Sends audit lines to the node's log, whatever its level.</summary>
internal static class AuditComposition
{
    public static AuditLog Create(HarperConfig config, ILoggerFactory loggers)
    {
        if (!config.Get<bool>(ConfigCatalogue.AuditEvents)) return AuditLog.Off;
        var log = loggers.CreateLogger("Audit");
        return new AuditLog(line => log.Log(LogLevel.Information, LogSeverity.Notify, line, null, static (text, _) => text), TimeProvider.System)
        {
            IsSecret = Security.Authentication.IsToken,
        };
    }
}
