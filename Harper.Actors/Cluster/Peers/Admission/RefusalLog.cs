using System.Net;

namespace Harper.Actors.Peers;

/// <summary>
/// Decides which refusals get a line in the log, since a refused peer comes again and again. Each address gets one line a minute at most, which counts the
/// refusals since the last line. Beyond 1,024 addresses a minute all others share one line, so that refusals from many addresses cannot fill the disk.
/// </summary>
/// <remarks>Safe for any thread.</remarks>
public sealed class RefusalLog(TimeProvider time)
{
    /// <summary>How many addresses are counted separately.</summary>
    public const int MostAddresses = 1024;

    /// <summary>The shortest time between two lines about one address.</summary>
    public static readonly TimeSpan Quiet = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<IPAddress, Told> _told = [];
    private Told _others;
    private long? _oldest;

    /// <summary>
    /// Counts a refusal. Null: write no line. Otherwise write one that says how many refusals there were since the last line, besides this one.
    /// </summary>
    public int? Count(IPAddress address)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            if (!_told.ContainsKey(address) && _told.Count >= MostAddresses) Forget(now);
            if (!_told.TryGetValue(address, out var told) && _told.Count >= MostAddresses) return Count(ref _others, now);
            var unsaid = Count(ref told, now);
            _told[address] = told;
            return unsaid;
        }
    }

    /// <summary>The end of the line, which says how many more refusals it stands for.</summary>
    public static string More(int unsaid) => unsaid == 0 ? "" : $" ({unsaid} more since the last line)";

    private int? Count(ref Told told, long now)
    {
        if (told.HasLine && time.GetElapsedTime(told.At, now) < Quiet)
        {
            told = told with { Unsaid = told.Unsaid + 1 };
            return null;
        }
        var unsaid = told.Unsaid;
        told = new Told(true, now, 0);
        return unsaid;
    }

    private void Forget(long now)
    {
        // In a flood each refusal comes here, so the addresses are gone through only when one of them can be due.
        if (_oldest is { } oldest && time.GetElapsedTime(oldest, now) < Quiet) return;
        _oldest = now;
        foreach (var (address, told) in _told)
            if (time.GetElapsedTime(told.At, now) >= Quiet) _told.Remove(address);
            else _oldest = Math.Min(_oldest.Value, told.At);
    }

    private readonly record struct Told(bool HasLine, long At, int Unsaid);
}
