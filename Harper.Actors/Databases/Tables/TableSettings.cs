using Harper.Actors.Node;

namespace Harper.Actors.Tables;

/// <summary>How expired rows are evicted.</summary>
/// <param name="MaxScanInterval">The longest interval between two searches for expired rows, if the table sets no <c>scanInterval</c>. The interval is then a
/// quarter of the table's expiration.</param>
/// <param name="MinScanInterval">The shortest interval, even if the table sets a shorter one.</param>
public sealed record TableSettings(TimeSpan MinScanInterval, TimeSpan MaxScanInterval, int EvictRows)
{
    public static TableSettings Create(SettingsSection section) =>
        new(section.Time("min-scan-interval"), section.Time("max-scan-interval"), section.Int("evict-rows"));
}
