namespace Harper.Migrate;

/// <summary>What the running attempt is doing. The monitor prints it at intervals.</summary>
internal sealed class Progress
{
    /// <summary>Null while changes are applied.</summary>
    public string? Activity { get; set; } = "Connecting.";

    /// <summary>When the source committed the transaction that is being applied. Null if there is none.</summary>
    public DateTime? Applying { get; set; }

    /// <param name="expected">From the source's statistics, so it can be too low.</param>
    public static string OfCopy(string table, long rows, long expected, TimeSpan elapsed)
    {
        if (rows == 0 || rows >= expected) return $"Copying {table}: {rows:n0} rows so far.";
        var remaining = TimeSpan.FromSeconds(Math.Ceiling(elapsed.TotalSeconds * (expected - rows) / rows));
        return $"Copying {table}: {rows:n0} of about {expected:n0} rows in all tables ({100 * rows / expected}%), {remaining} left.";
    }

    public string Describe(State state, ulong sourcePosition, DateTime sourceTime)
    {
        var bytes = sourcePosition - Math.Min(sourcePosition, state.Position);
        var seconds = Math.Max(0, (sourceTime - (Applying ?? sourceTime)).TotalSeconds);
        return Activity ?? $"Lag: {seconds:0.0} s, {bytes / 1024:n0} kB of WAL. Transactions applied: {state.Transactions:n0}.";
    }
}
