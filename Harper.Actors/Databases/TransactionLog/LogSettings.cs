using Harper.Actors.Node;

namespace Harper.Actors.TransactionLog;

/// <summary>How much of the log is kept, in memory and on disk.</summary>
/// <param name="TailBytes">Bytes of recent transactions that stay in memory, for all databases of the process together.</param>
/// <param name="TailAge">Older transactions leave memory, so that a quiet node keeps nothing of its last load there.</param>
/// <param name="Retention">The age at which entries may be removed. The setting <c>logging.auditRetention</c> replaces this value.</param>
/// <param name="MaxBytes">The size of one database's log above which the oldest entries are removed. The setting <c>logging.auditMaxSize</c> replaces this
/// value.</param>
/// <param name="AwayGrace">The log keeps what a member has not confirmed while that member is away for less than this.</param>
/// <param name="CapGrace">The same while the log is above <paramref name="MaxBytes"/>. Above twice that size the log waits for no member.</param>
public sealed record LogSettings(
    long TailBytes, TimeSpan TailAge, TimeSpan Retention, long MaxBytes, TimeSpan AwayGrace, TimeSpan CapGrace, TimeSpan RetentionInterval, TimeSpan SettleInterval)
{
    /// <summary>The log also stays within its share of the disk. False when the operator has set its size.</summary>
    internal bool FollowsDisk { get; init; }

    public static LogSettings Create(SettingsSection section) => new(
        section.Bytes("tail-bytes"), section.Time("tail-age"), section.Time("retention"), section.Bytes("max-bytes"), section.Time("away-grace"), section.Time("cap-grace"),
        section.Time("retention-interval"), section.Time("settle-interval"));
}
