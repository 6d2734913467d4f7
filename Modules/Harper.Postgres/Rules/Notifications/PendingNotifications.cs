using System.Collections.Immutable;
using System.Text;
using Harper.Core.Postgres;

namespace Harper.Core.Sql.Postgres;

internal sealed record Notification(string Channel, string Payload);

/// <summary>What the LISTEN, UNLISTEN and NOTIFY commands of a transaction do at its commit. It is immutable, so a savepoint keeps one.</summary>
internal sealed record PendingNotifications
{
    public const int MaxChannelBytes = 63, MaxPayloadBytes = 7999;

    /// <summary>What a notification takes besides its strings, in the log and in memory.</summary>
    private const int EncodedOverhead = 8, MemoryOverhead = 200;

    public static readonly PendingNotifications None = new();

    public ImmutableList<Notification> Outgoing { get; private init; } = [];

    /// <summary>The session's channels after the commit, or null if they stay the same.</summary>
    public ImmutableList<string>? Channels { get; init; }

    public bool IsEmpty => Outgoing.IsEmpty && Channels is null;

    public long MemoryBytes => (2L * EncodedBytes) + ((long)MemoryOverhead * Outgoing.Count);

    private ImmutableHashSet<Notification> Distinct { get; init; } = [];

    private int EncodedBytes { get; init; }

    /// <summary>As in PostgreSQL, a transaction sends only the first of several identical notifications.</summary>
    public PendingNotifications With(Notification notification)
    {
        var channelBytes = Encoding.UTF8.GetByteCount(notification.Channel);
        var payloadBytes = Encoding.UTF8.GetByteCount(notification.Payload);
        if (channelBytes == 0) throw PgError.BadArgument("channel name cannot be empty");
        if (channelBytes > MaxChannelBytes) throw PgError.BadArgument("channel name too long");
        if (payloadBytes > MaxPayloadBytes) throw PgError.BadArgument("payload string too long");
        if (Distinct.Contains(notification)) return this;
        var bytes = EncodedBytes + channelBytes + payloadBytes + EncodedOverhead;
        if (bytes > PgLimits.NotificationBytes)
            throw PgError.Of("54000", $"a transaction sends at most {PgLimits.NotificationBytes >> 20} MiB of notifications: commit in parts");
        return this with { Outgoing = Outgoing.Add(notification), Distinct = Distinct.Add(notification), EncodedBytes = bytes };
    }
}
