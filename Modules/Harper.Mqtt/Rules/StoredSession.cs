using System.Collections.Immutable;

namespace Harper.Core.Mqtt;

/// <summary>
/// What one node has written about a client id. Each node writes a row of its own, so that a node that was away cannot overwrite a newer session.
/// </summary>
/// <param name="User">Empty: the client did not log in.</param>
/// <param name="Generation">Rises with each connection of the client id.</param>
internal sealed record StoredSession(string Client, string Node, string User, double Generation)
{
    public bool IsConnected { get; init; }

    /// <summary>Another connection has the session now, and this row only gives it the last state.</summary>
    public bool IsHandedOver { get; init; }

    /// <summary>The client has no CONNACK yet, because its node waits for the connection before it to end.</summary>
    public bool IsOpening { get; init; }

    /// <summary>The connection began without the session before it.</summary>
    public bool BeganClean { get; init; }

    /// <summary>The client showed no credentials, and was a super_user because it came from the node's machine.</summary>
    public bool IsLocal { get; init; }

    public uint ExpirySeconds { get; init; }

    /// <summary>When the connection ended; null: it has not.</summary>
    public double? LeftAt { get; init; }

    public StoredWill? Will { get; init; }

    /// <summary>Not null: the row is no session, and only tells other nodes of this will.</summary>
    public SentWill? SentWill { get; init; }

    public SessionState State { get; init; } = new();

    public double? EndsAt => LeftAt + (ExpirySeconds * 1000d);

    /// <summary>When the will is due; null: there is none, or the client is connected.</summary>
    public double? WillAt => LeftAt + (Will is null ? null : Math.Min(Will.DelaySeconds, ExpirySeconds) * 1000d);

    /// <summary>The row that counts; null: the client id has no session.</summary>
    public static StoredSession? Current(IEnumerable<StoredSession> rows, double now) =>
        rows.Where(row => !row.IsHandedOver).Aggregate((StoredSession?)null, (best, row) => best is null || row.Replaces(best) ? row : best) is { } newest
        && !(newest.EndsAt <= now) ? newest : null;

    /// <summary>The session after a connection that could not store its end. The client may still hold packet ids beyond the stored one.</summary>
    public StoredSession Interrupted() => IsConnected ? this with { State = State with { LastId = (ushort)(State.LastId + (4 * MqttLimits.InFlight)) } } : this;

    public bool Replaces(StoredSession other) =>
        Generation > other.Generation || (Generation == other.Generation && string.CompareOrdinal(Node, other.Node) > 0);

    /// <summary>Whether the will is published when another connection takes the client id. A delay spares it, if the session goes on.</summary>
    public bool WillGoesOut(bool nextBeginsClean) => Will is not null && (nextBeginsClean || Will.DelaySeconds == 0 || ExpirySeconds == 0);

    /// <summary>Whether a will that is published now surely comes before what this connection publishes. Its node waits twice as long.</summary>
    public bool AwaitsWill(double now) => IsOpening && now - Generation < 1000;
}

/// <summary>A retained will that was published. A node at which the client was connected by then takes it back.</summary>
/// <param name="Place">The place in the log before the will.</param>
internal sealed record SentWill(string Topic, double Version, string Place);

/// <param name="Packet">The will as a PUBLISH of MQTT 5.</param>
/// <param name="Claims">Those of the client's token or key, as JSON; null: it is a stored user, or did not log in.</param>
internal sealed record StoredWill(byte[] Packet, uint DelaySeconds, string? Claims = null);

/// <summary>What a session keeps between its connections. It holds no message: those are read from the log.</summary>
internal sealed record SessionState
{
    public ImmutableArray<StoredSubscription> Subscriptions { get; init; } = [];

    /// <summary>By database: the place in the log before which the client has acknowledged everything.</summary>
    public ImmutableDictionary<string, string> Places { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>What was sent after those places.</summary>
    public ImmutableArray<StoredDelivery> Sent { get; init; } = [];

    /// <summary>The ids of PUBRELs that the client has not completed.</summary>
    public ImmutableArray<ushort> Released { get; init; } = [];

    /// <summary>The ids of the client's publishes of QoS 2 that are stored, and that it has not released.</summary>
    public ImmutableArray<ushort> Received { get; init; } = [];

    /// <summary>The publishes of QoS 2 that were about to be stored; null: none.</summary>
    public Announcement? Announced { get; init; }

    /// <summary>For received and announced ids, a hash of topic and payload; null: none has one.</summary>
    public ImmutableDictionary<ushort, uint>? Marks { get; init; }

    /// <summary>Another node was still using the session when it stored this, so the client may have released ids since.</summary>
    public bool MayBeOutdated { get; init; }

    /// <summary>The received ids of which an earlier connection could not tell whether they were released; null: none.</summary>
    public ushort[]? Doubted { get; init; }

    /// <summary>By database: the changes whose records must be told again; null: none.</summary>
    public ImmutableDictionary<string, StoredLateness>? Late { get; init; }

    /// <summary>The hashes of the topics whose records the client holds under a rule by row; null: there are none.</summary>
    public byte[]? Shown { get; init; }

    /// <summary>A hash of the rules by row on the subscribed tables; null: there are none. Under other rules, and with 0, the session does not go on.</summary>
    public ulong? Rules { get; init; }

    public ushort LastId { get; init; }

    /// <summary>0: the id has none.</summary>
    public uint MarkOf(ushort id) => Marks?.GetValueOrDefault(id) ?? 0;

    /// <summary>
    /// Whether a publish with a received id is the one that is stored. A client uses an id again after its release, and this node may have missed that release.
    /// </summary>
    /// <param name="isCutOff">A peer is not in step, so the client may have gone on there.</param>
    public bool IsRepeatedBy(ushort id, uint mark, bool isDup, bool isCutOff) => IsInDoubt(id)
        ? isDup && mark != 0 && MarkOf(id) == mark : (isDup || !isCutOff) && (mark == 0 || MarkOf(id) == 0 || MarkOf(id) == mark);

    public bool IsInDoubt(ushort id) => MayBeOutdated || Doubted?.Contains(id) == true;
}

/// <summary>Publishes of QoS 2 that may have been stored after the session was.</summary>
/// <param name="Places">By database: the end of its log before them.</param>
/// <param name="At">The time before them.</param>
internal sealed record Announcement(ImmutableArray<ushort> Ids, ImmutableDictionary<string, string> Places, double At);

internal sealed record StoredSubscription(string Filter, byte Qos, bool NoLocal, bool RetainAsPublished, uint Id)
{
    /// <summary>It has asked for no retained records, so it gets none after changes that no log shows either.</summary>
    public bool SkipsRetained { get; init; }

    /// <summary>By database: where the subscription began, as long as the session has not read that far.</summary>
    public ImmutableDictionary<string, string>? Since { get; init; }

    /// <summary>Null: the client has all records that were there when it subscribed.</summary>
    public WalkPlace? Walk { get; init; }
}

/// <summary>How far the retained records were sent: the tables before a path, and of that table the keys up to one.</summary>
internal sealed record WalkPlace(string Path, byte[]? Key);

/// <summary>Names a change of the log alike on every node.</summary>
/// <param name="Group">The filter of the shared subscription for which it was sent; null: for the others.</param>
internal readonly record struct DeliveryName(string Database, string Origin, double Version, int Index, string? Group);

/// <param name="Id">The id of its packet; 0: the client needs it no more.</param>
internal sealed record StoredDelivery(DeliveryName Name, ushort Id);
