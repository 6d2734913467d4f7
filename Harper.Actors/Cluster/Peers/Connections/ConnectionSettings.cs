using Akka.Configuration;
using Harper.Actors.Node;
using Harper.Core.Links;

namespace Harper.Actors.Peers;

/// <summary>How peer connections behave (<c>harper.connections</c>).</summary>
public sealed record ConnectionSettings
{
    public static readonly ConnectionSettings Default = new();

    /// <summary>How long the peer may take from the open socket to its NODE_NAME.</summary>
    public TimeSpan NameDeadline { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>When work is pending and nothing moves for this long, the session ends and resumes.</summary>
    public TimeSpan ProgressDeadline { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The same towards originals, which stall for up to 42 s. Also how long to wait until an original takes what is sent.</summary>
    public TimeSpan ProgressDeadlineOfOriginals { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>The same while a copy is received, if this is shorter (<c>replication.copyTimeout</c>).</summary>
    public TimeSpan CopyTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long a record waits for the contents of its blobs, counted from the last piece of any blob (<c>replication.blobTimeout</c>).</summary>
    public TimeSpan BlobTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>A 4.7 node that is asked for a copy and sends nothing for this long has nothing to copy. It does not say when an empty copy ends.</summary>
    public TimeSpan SilentCopy { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often deadlines are looked at and confirmations stored.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How many bytes a connection may have received that are not durable yet. Above that, reading pauses.</summary>
    public long InboundBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>The same while the connection receives a copy. It is less, because what is not durable when a node dies is sent again.</summary>
    public long CopyWindowBytes { get; init; } = 512 * 1024;

    /// <summary>How many bytes a far peer may have under way at most.</summary>
    internal long FarWindowBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>For links that do not say it themselves (<c>replication.compression</c>).</summary>
    internal LinkCompression Compression { get; init; }

    /// <summary>How many bytes all connections of the process may have received that are not durable yet.</summary>
    public long InboundBytesOfProcess { get; init; } = 128 * 1024 * 1024;

    /// <summary>
    /// How much memory a transaction of a peer may take; a larger one is taken in pieces. This follows from the node's memory, not from harper.hocon.
    /// </summary>
    public long WholeBytes { get; init; } = long.MaxValue;

    /// <summary>Transactions handed to the writer and not yet answered, per connection.</summary>
    public int InFlightTransactions { get; init; } = 1000;

    /// <summary>Bytes of the log read at once for a subscription.</summary>
    public int StretchBytes { get; init; } = 256 * 1024;

    /// <summary>Rows and bytes of a base copy read from one snapshot.</summary>
    public int CopyChunkRows { get; init; } = 1000;

    public int CopyChunkBytes { get; init; } = 1024 * 1024;

    /// <summary><c>replication.snapshots</c>.</summary>
    internal bool UsesSnapshots { get; init; } = true;

    /// <summary>A database with fewer rows is copied row by row.</summary>
    internal int SnapshotMinRows { get; init; } = 50_000;

    public TimeSpan StatusInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>A node with this many databases makes no more because a member announces them: each costs files and memory.</summary>
    public int AnnouncedDatabases { get; init; } = 500;

    /// <summary>From harper.hocon; a missing value stops the start.</summary>
    public static ConnectionSettings Create(Config config)
    {
        var section = SettingsSection.Of(config, "harper.connections");
        return new ConnectionSettings
        {
            NameDeadline = section.Time("name-deadline"),
            ProgressDeadline = section.Time("progress-deadline"),
            ProgressDeadlineOfOriginals = section.Time("progress-deadline-of-originals"),
            SilentCopy = section.Time("silent-copy"),
            TickInterval = section.Time("tick-interval"),
            InboundBytes = section.Bytes("inbound-bytes"),
            CopyWindowBytes = section.Bytes("copy-window-bytes"),
            FarWindowBytes = section.Bytes("far-window-bytes"),
            InboundBytesOfProcess = section.Bytes("inbound-bytes-of-process"),
            InFlightTransactions = section.Int("in-flight-transactions"),
            StretchBytes = (int)section.Bytes("stretch-bytes"),
            CopyChunkRows = section.Int("copy-chunk-rows"),
            CopyChunkBytes = (int)section.Bytes("copy-chunk-bytes"),
            SnapshotMinRows = section.Int("snapshot-min-rows"),
            StatusInterval = section.Time("status-interval"),
            AnnouncedDatabases = section.Int("announced-databases"),
        };
    }
}
