using System.Globalization;

namespace Harper.Host.Composition;

/// <summary>Checks whether the process may open as many files as its databases need.</summary>
internal static class OpenFiles
{
    /// <summary>Open files of a node without user databases: libraries, listeners and logs.</summary>
    private const int OfNode = 200;

    /// <summary>Open files of a database: a log, a manifest, a lock and some table files. A large database opens more, up to 512.</summary>
    private const int OfDatabase = 16;

    private const string Limits = "/proc/self/limits";

    /// <summary>A warning if the limit is too low; null if it is high enough or unknown.</summary>
    public static string? Warning(int databases) => File.Exists(Limits) ? Warning(databases, File.ReadLines(Limits)) : null;

    internal static string? Warning(int databases, IEnumerable<string> limits)
    {
        var need = OfNode + databases * OfDatabase;
        return LimitOf(limits) is { } limit && limit < need
            ? string.Create(CultureInfo.InvariantCulture, $"{databases} databases need some {need} open files, and this process may have {limit}: raise the limit (ulimit -n, or LimitNOFILE of a service), or databases will not open")
            : null;
    }

    /// <summary>Null: there is no limit, or it is unknown.</summary>
    public static long? Limit() => File.Exists(Limits) ? LimitOf(File.ReadLines(Limits)) : null;

    private static long? LimitOf(IEnumerable<string> limits)
    {
        var line = limits.FirstOrDefault(line => line.StartsWith("Max open files", StringComparison.Ordinal));
        return long.TryParse(line?.Split(' ', StringSplitOptions.RemoveEmptyEntries).ElementAtOrDefault(3), NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? limit : null;
    }
}
