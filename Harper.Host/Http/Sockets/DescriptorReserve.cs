using System.Net.Sockets;
using Harper.Actors.Platforms;

namespace Harper.Host.Http.Sockets;

/// <summary>When file descriptors run short, the ports stop accepting connections in this order.</summary>
internal enum PortPriority
{
    Applications,
    Operations,
    Peers,
}

/// <summary>
/// Keeps incoming connections from using the last file descriptors of the process. Without a free descriptor, storage
/// cannot flush, and the runtime can neither start a thread nor load a library.
/// </summary>
internal static class DescriptorReserve
{
    private static long _limit = Platform.Current.OpenFileLimit ?? long.MaxValue;
    private static volatile bool _hasRefused;

    /// <summary>Unix assigns the lowest free number to a new descriptor, so that number shows how many are in use.</summary>
    public static bool Admits(Socket accepted, PortPriority priority)
    {
        if (accepted.Handle < Ceiling(priority)) return true;
        RefreshLimit();
        if (accepted.Handle < Ceiling(priority)) return true;
        _hasRefused = true;
        return false;
    }

    public static IEnumerable<string> Alarms()
    {
        // Counting is slow with many connections, so it starts only after a refusal.
        if (!_hasRefused) yield break;
        RefreshLimit();
        var open = Platform.Current.CountOpenFiles();
        _hasRefused = open >= _limit - (_limit / 6);
        if (!_hasRefused) yield break;
        yield return $"This node is close to its limit of open files ({open} of {_limit}), and refuses new connections. "
            + "Close idle clients, or raise the limit (ulimit -n, LimitNOFILE)";
    }

    private static long Ceiling(PortPriority priority) => _limit - priority switch
    {
        PortPriority.Applications => _limit / 8,
        PortPriority.Operations => _limit / 12,
        _ => _limit / 16,
    };

    /// <summary>An operator can raise the limit of a running process.</summary>
    private static void RefreshLimit()
    {
        try
        {
            _limit = Platform.Current.OpenFileLimit ?? _limit;
        }
        catch (IOException)
        {
            // Reading the limit needs a descriptor too.
        }
    }
}
