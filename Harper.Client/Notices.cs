using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Harper.Client;

/// <summary>Where notices go if the program names no place. A query may run for each request, so each text is written once.</summary>
internal static partial class Notices
{
    private const int MostRemembered = 1000;

    public static Action<string> ToConsole { get; } = Once(notice => Console.Error.WriteLine(notice));

    public static Action<string> To(ILogger log) => Once(notice => Warn(log, notice));

    private static Action<string> Once(Action<string> write)
    {
        var written = new ConcurrentDictionary<string, bool>();
        return notice =>
        {
            if (!written.TryAdd(notice, true)) return;
            if (written.Count > MostRemembered) written.Clear();
            write(notice);
        };
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Notice}")]
    private static partial void Warn(ILogger log, string notice);
}
