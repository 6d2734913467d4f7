using System.Globalization;
using Harper.Actors.Platforms;

namespace Harper.Host.Composition;

/// <summary>Checks whether the process may open as many files as its databases need.</summary>
internal static class OpenFiles
{
    /// <summary>Open files of a node without user databases: libraries, listeners and logs.</summary>
    private const int OfNode = 200;

    /// <summary>Open files of a database: a log, a manifest, a lock and some table files. A large one opens up to storage.rocks.maxOpenFiles.</summary>
    private const int OfDatabase = 16;

    /// <summary>A warning if the limit is too low; null if it is high enough or unknown.</summary>
    public static string? Warning(int databases) => Warning(databases, Platform.Current.OpenFileLimit);

    internal static string? Warning(int databases, long? limit)
    {
        var need = OfNode + databases * OfDatabase;
        return limit < need
            ? string.Create(CultureInfo.InvariantCulture, $"{databases} databases need some {need} open files, and this process may have {limit}: raise the limit (ulimit -n, or LimitNOFILE of a service), or databases will not open")
            : null;
    }
}
