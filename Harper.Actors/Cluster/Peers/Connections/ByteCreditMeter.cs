namespace Harper.Actors.Peers;

/// <summary>
/// Computes how many bytes of data a peer of this system may have sent, counted from the start of the connection: the bytes that are durable here, plus the
/// window.
/// </summary>
internal sealed class ByteCreditMeter(long window)
{
    private long _window = window;
    private long _consumed;
    private long _granted;

    public long Granted => _granted;

    public long Window => _window;

    /// <summary>Counts bytes that have become durable. True when enough credit is free again to be worth a message.</summary>
    public bool Consumed(long bytes)
    {
        _consumed += bytes;
        return _consumed + _window - _granted >= _window / 4;
    }

    /// <summary>Changes the window. Granted credit is never taken back: a smaller window takes effect as the bytes that are under way become durable.</summary>
    public void Resize(long window) => _window = window;

    public long Grant() => _granted = Math.Max(_granted, _consumed + _window);
}
