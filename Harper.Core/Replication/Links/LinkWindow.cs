namespace Harper.Core.Links;

/// <summary>
/// Measures the round trip and the rate of a receiving connection, and says how many bytes must be under way to keep the link busy. Those bytes lie on the
/// link and in the buffers of the sockets, so they cost this node no memory of its own.
/// </summary>
internal sealed class LinkWindow(long mostBytes)
{
    /// <summary>A peer with a shorter round trip is in the same network, where the fixed windows are enough and bytes are cheap.</summary>
    public const double FarMs = 5;

    /// <summary>Bytes in a millisecond, assumed until they are measured. To grow from nothing would take several round trips.</summary>
    private const double FirstRate = 16_000;

    /// <summary>With twice the measured need, a window that holds the link back doubles in each round trip.</summary>
    private const double Gain = 2;

    /// <summary>How much of the rate is kept from one measurement to the next, so that one slow sync does not close the window.</summary>
    private const double Kept = 0.85;

    private double _rate = FirstRate;
    private double? _since;
    private long _durable;
    private long _arrived;
    private (long Beyond, double At)? _probe;

    /// <summary>The shortest round trip that was seen. Longer ones measure queues and busy nodes.</summary>
    public double? RoundTripMs { get; private set; }

    public bool IsFar => RoundTripMs >= FarMs;

    public long Size(long least) => IsFar ? Math.Max(least, (long)Math.Min(mostBytes, least + Gain * _rate * RoundTripMs!.Value)) : least;

    public void Saw(double roundTripMs) => RoundTripMs = Math.Min(roundTripMs, RoundTripMs ?? roundTripMs);

    /// <summary>Credit beyond <paramref name="before"/> is granted now. A message that needs it cannot come sooner than in one round trip.</summary>
    public void Granted(long before, double now) => _probe ??= (before, now);

    public void Arrived(long bytes, double now)
    {
        if (_probe is { } probe && _arrived >= probe.Beyond)
        {
            // A sender that had nothing to send makes the time too long, so it can only shorten what pings have measured.
            if (RoundTripMs is not null) Saw(now - probe.At);
            _probe = null;
        }

        _arrived += bytes;
    }

    public void BecameDurable(long bytes, double now)
    {
        if (!IsFar || bytes == 0) return;
        _since ??= now;
        _durable += bytes;
        if (now - _since.Value is var elapsed && elapsed < RoundTripMs) return;
        _rate = Math.Max(_durable / elapsed, _rate * Kept);
        (_since, _durable) = (now, 0);
    }
}
