namespace Harper.Core.Schema;

/// <summary>Decides how often a table is searched for expired rows (rule 10).</summary>
public static class EvictionPolicy
{
    /// <returns>Seconds between two searches; null when the table is searched only once a row with a time of its own is due.</returns>
    public static double? ScanIntervalSeconds(TableDefinition table, double minSeconds, double maxSeconds)
    {
        if ((table.ScanIntervalSeconds ?? table.ExpirationSeconds / 4) is not { } wanted) return null;
        return Math.Max(minSeconds, table.ScanIntervalSeconds is null ? Math.Min(wanted, maxSeconds) : wanted);
    }
}
