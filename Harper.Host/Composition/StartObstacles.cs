using System.Net.Sockets;
using Harper.Core.Storage;
using Harper.Host.Configuration;
using Harper.Host.Http;

namespace Harper.Host.Composition;

/// <summary>
/// Finds what would end a start right now although the configuration is good, such as a port in use. Gives the same messages as the start itself, and changes
/// nothing.
/// </summary>
internal static class StartObstacles
{
    public static IReadOnlyList<string> Find(HarperConfig config)
    {
        // The node that already runs here holds the folder and the ports; a restart frees them first.
        using var running = RootFolder.ProcessOn(config.RootPath);
        if (running is not null) return [];
        return [.. RootFolder.Folders(config).Select(Unwritable).OfType<string>().Take(1), .. config.Listeners.Select(listener => Taken(listener.Key, listener.Address)).OfType<string>()];
    }

    /// <summary>Whether there are no databases yet. The first start creates the first user.</summary>
    public static bool IsFirstStart(HarperConfig config) => !Directory.Exists(config.Storage.Path)
        || Directory.EnumerateFileSystemEntries(config.Storage.Path).All(entry => Path.GetFileName(entry) == DiskFolders.LostAndFound);

    private static string? Unwritable(string folder)
    {
        var existing = folder;
        while (!Directory.Exists(existing))
        {
            if (File.Exists(existing)) return RootFolder.Unusable(folder, $"{existing} is a file");
            existing = Path.GetDirectoryName(existing)!;
        }
        try
        {
            using var probe = new FileStream(Path.Combine(existing, $".harper-{Guid.NewGuid():N}"), FileMode.CreateNew, FileAccess.Write, FileShare.None, 1, FileOptions.DeleteOnClose);
            return null;
        }
        catch (UnauthorizedAccessException failure)
        {
            return RootFolder.Forbidden(folder, failure.Message);
        }
        catch (IOException failure)
        {
            return RootFolder.Unusable(folder, failure.Message);
        }
    }

    private static string? Taken(string key, ListenAddress address)
    {
        if (address.TryResolve() is not { } endpoint) return null;
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(endpoint);
            socket.Listen();
            return null;
        }
        catch (SocketException failure)
        {
            return HttpListener.Explain(address, key, failure.SocketErrorCode == SocketError.AddressAlreadyInUse, failure.Message);
        }
    }
}
