using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Harper.Host.Composition;

/// <summary>Tells systemd when the node serves, restarts and stops (sd_notify), and feeds its watchdog for as long as the node's actors answer.</summary>
internal sealed class ServiceManager : IDisposable
{
    private const int LooksPerWatchdog = 4;

    private readonly UnixDomainSocketEndPoint _address;
    private readonly TextWriter _errors;
    private readonly PeriodicTimer? _looks;

    /// <summary>Null while the node starts or stops, which have deadlines of their own.</summary>
    private volatile Func<TimeSpan, Task<bool>>? _answersWithin;

    private ServiceManager(string socket, TimeSpan? watchdog, TextWriter errors)
    {
        _address = new UnixDomainSocketEndPoint(socket[0] == '@' ? "\0" + socket[1..] : socket);
        _errors = errors;
        if (watchdog is { } deadline) _ = WatchAsync(_looks = new PeriodicTimer(deadline / LooksPerWatchdog));
    }

    /// <summary>Null: no service manager listens.</summary>
    public static ServiceManager? Of(Func<string, string?> variable, TextWriter errors)
    {
        if (variable("NOTIFY_SOCKET") is not (['/' or '@', ..] and var socket)) return null;
        var isWatched = long.TryParse(variable("WATCHDOG_USEC"), CultureInfo.InvariantCulture, out var microseconds) && microseconds >= LooksPerWatchdog * 1000;
        return new ServiceManager(socket, isWatched ? TimeSpan.FromMicroseconds(microseconds) : null, errors);
    }

    public void Serves(Func<TimeSpan, Task<bool>> answersWithin)
    {
        _answersWithin = answersWithin;
        Tell("READY=1");
    }

    public void Ends(bool startsAgain)
    {
        _answersWithin = null;
        Tell(startsAgain ? "RELOADING=1" : "STOPPING=1");
    }

    public void Dispose() => _looks?.Dispose();

    private async Task WatchAsync(PeriodicTimer looks)
    {
        while (await looks.WaitForNextTickAsync().ConfigureAwait(false))
            if (_answersWithin is not { } answers || await answers(looks.Period).ConfigureAwait(false)) Tell("WATCHDOG=1");
    }

    private void Tell(string state)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { SendTimeout = 5000 };
            socket.SendTo(Encoding.UTF8.GetBytes(state), _address);
        }
        catch (SocketException failure)
        {
            _errors.WriteLine($"harper: the service manager at {_address} did not take {state}: {failure.Message}");
        }
    }
}
