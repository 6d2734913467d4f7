namespace Harper.Actors.Postgres;

/// <summary>Keeps the version 7 UUIDs of this process ascending, also when the system clock steps back. Safe for any thread.</summary>
internal static class UuidClock
{
    private static readonly Lock Gate = new();
    private static long _last;

    /// <inheritdoc cref="Core.Sql.Postgres.PgSettings.UuidTime"/>
    public static long Next()
    {
        var (milliseconds, ticks) = Math.DivRem((DateTime.UtcNow - DateTime.UnixEpoch).Ticks, TimeSpan.TicksPerMillisecond);
        var now = (milliseconds << 12) + ((ticks << 12) / TimeSpan.TicksPerMillisecond);
        lock (Gate) return _last = Math.Max(now, _last + 1);
    }
}
