using System.Collections.Frozen;
using NodaTime;

namespace Harper.Actors.Postgres;

/// <summary>
/// The zones of the IANA database. <see cref="TimeZoneInfo"/> drops the seconds of an offset, and misreads a change of the clocks at an hour from 24 on.
/// </summary>
internal static class NamedZones
{
    private static readonly FrozenSet<string> Names = DateTimeZoneProviders.Tzdb.Ids.ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Gives the offset of the zone at a moment, both in microseconds; null: no zone has the name.</summary>
    public static Func<long, long>? Find(string name) => Names.TryGetValue(name, out var id) && DateTimeZoneProviders.Tzdb[id] is var zone
        ? moment => zone.GetUtcOffset(Instant.FromUnixTimeTicks(moment * TimeSpan.TicksPerMicrosecond)).Ticks / TimeSpan.TicksPerMicrosecond
        : null;
}
