namespace Harper.Core.Backups;

/// <summary>Decides when a backup is due. All times are UTC.</summary>
/// <param name="next">The first time of the schedule after a given one.</param>
public sealed class BackupSchedule(Func<DateTime, DateTime> next)
{
    private static readonly TimeSpan Retry = TimeSpan.FromMinutes(15);

    /// <summary>A time that passed while the node was down is made up for, and a node without a backup takes one at once.</summary>
    /// <param name="newest">When the newest good backup was begun.</param>
    /// <param name="failed">When an attempt after it failed.</param>
    public DateTime Due(DateTime? newest, DateTime? failed, DateTime now) =>
        failed is { } last && last <= now ? new[] { next(last), last + Retry }.Min()
        // A backup from the future, after the clock was set back, must not hold up the next one.
        : newest <= now ? next(newest.Value)
        : now;

    /// <summary>The longest pause between two of the next thousand backups, within about a year.</summary>
    public TimeSpan LongestPause(DateTime now)
    {
        var (longest, time) = (TimeSpan.Zero, next(now));
        for (var i = 0; i == 0 || (i < 1000 && time < now.AddYears(1)); i++)
        {
            var pause = next(time) - time;
            if (pause > longest) longest = pause;
            time += pause;
        }
        return longest;
    }
}
