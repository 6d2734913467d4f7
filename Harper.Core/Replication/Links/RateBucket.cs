namespace Harper.Core.Links;

/// <summary>Keeps bytes to a rate. A message goes as soon as those before it are paid for, so a lone write never waits.</summary>
internal sealed class RateBucket
{
    /// <summary>So much of an idle time is made up for, because timers are late.</summary>
    private const double SavedMs = 50;

    private double _debt;
    private double? _at;

    /// <summary>Returns 0 when the bytes are taken, and otherwise how many milliseconds to wait before asking again.</summary>
    /// <param name="rate">Bytes a second. It may differ from call to call.</param>
    public double Take(long bytes, long rate, double now)
    {
        var perMs = rate / 1000.0;
        (_debt, _at) = (Math.Max(-SavedMs * perMs, _debt - (now - (_at ?? now)) * perMs), now);
        if (_debt > 0) return _debt / perMs;
        _debt += bytes;
        return 0;
    }
}
