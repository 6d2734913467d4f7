using System.Text.Json;
using Harper.Actors.Certificates;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Metrics;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Cluster;
using Harper.Actors.Operations.Overview;
using Harper.Actors.Operations.Status;
using Harper.Actors.Operations.Verification;
using Harper.Actors.Peers;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Metrics;
using Harper.Core.Positions;
using Harper.Core.Verification;

namespace Harper.Actors.Cluster;

/// <summary>
/// <c>cluster_status</c> (R-MON-01 to 08, 10, 11): every field of the original, and what operators miss there. It reads what the actors last reported and asks
/// none of them, so it also answers while a peer's actor is busy.
/// </summary>
internal sealed class ClusterStatusReport(MembershipView view, PeerBoard board, IDatabaseDirectory databases, SocketStatusWriter sockets, DatabaseComparison comparison)
{
    private const string WaitingWrites = "writes";

    private static readonly TimeSpan StartDeadline = TimeSpan.FromSeconds(5);

    private readonly NodeStatus _status = new(databases);

    public PeerClocks Clocks { get; init; } = new();

    public required NodeLife Life { get; init; }

    public Action<Utf8JsonWriter>? WriteConsensus { get; init; }

    public Func<IEnumerable<string>> CertificateAlarms { get; init; } = () => [];

    public Func<IEnumerable<ExpiringCertificate>> ExpiringCertificates { get; init; } = () => [];

    public Func<IEnumerable<string>> OtherAlarms { get; init; } = () => [];

    internal Action<Utf8JsonWriter>? WriteSections { get; init; }

    /// <summary>Null: this node is in no private network.</summary>
    public Peers.Links.PrivateTransport? Private { get; init; }

    /// <summary>Answers with the connections to all peers, or only to the one that is named.</summary>
    public async ValueTask<OperationAnswer> AnswerAsync(string? only, CancellationToken cancellation)
    {
        await view.WaitUntilReadyAsync(StartDeadline, cancellation).ConfigureAwait(false);
        var snapshot = view.Current;
        return new OperationAnswer(200, writer => Write(writer, snapshot, only));
    }

    public void Write(Utf8JsonWriter writer, MembershipSnapshot snapshot, string? only = null)
    {
        writer.WriteStartObject();
        writer.WriteString("type", "cluster-status");
        writer.WriteStartArray("connections");
        // A removed node lists no peers (D36): its plan is empty, even if it still holds their records.
        var peers = snapshot.Plan.Peers.Values.Where(peer => only is null || peer.Peer.Value == only).ToLookup(peer => peer.IsFar);
        foreach (var peer in peers[false]) WriteConnection(writer, peer, board.Find(peer.Peer));
        writer.WriteEndArray();
        WriteTree(writer, snapshot.Settings, peers[true]);
        writer.WriteString("node_name", snapshot.Settings.Self.Value);
        if (snapshot.Settings.Shard is { } shard) writer.WriteNumber("shard", shard);
        if (snapshot.Records.Find(snapshot.Settings.Self)?.Url is { } url) writer.WriteString("url", url);
        writer.WriteBoolean("is_enabled", snapshot.IsEnabled);
        WriteVersion(writer, view.Versions.Cluster);
        writer.WritePropertyName("node_state");
        LifeOperations.WriteState(writer, Life);
        WriteStatus(writer);
        WriteAlarms(writer, snapshot);
        WriteConsensus?.Invoke(writer);
        WriteSections?.Invoke(writer);
        WriteCopying(writer);
        WriteIncomplete(writer);
        WriteWaiting(writer);
        WriteRefusals(writer);
        WriteAside(writer);
        WriteComparison(writer);
        writer.WriteNumber("conflicts", databases.All.Sum(database => database.Engine.Counts.Conflicts));
        WriteProblems(writer, snapshot);
        writer.WriteEndObject();
    }

    /// <summary>The same figures as metrics.</summary>
    public void AddTo(MetricReading reading, MembershipSnapshot snapshot)
    {
        foreach (var peer in snapshot.Plan.Peers.Values)
        {
            ReplicationMetrics.AddPeer(reading, peer, board.Find(peer.Peer), databases, sockets);
            LinkReport.AddTo(reading, peer, board.Find(peer.Peer));
            // A slow answer must not look like a wrong clock.
            if (Clocks.Find(peer.Peer) is { } clock) reading.Add(MetricCatalogue.ClockAhead, Math.Sign(clock.AheadMs * clock.SurelyMs) * clock.SurelyMs / 1000, peer.Peer.Value);
        }
        reading.Add(MetricCatalogue.Differences, comparison.Figures.Differed);
        DatabaseMetrics.UnlessClosed(() => reading.Add(MetricCatalogue.Alarms, LastingAlarms(snapshot).Count));
    }

    private static void WriteVersion(Utf8JsonWriter writer, ClusterVersion version)
    {
        writer.WriteString("cluster_version", version.Active?.ToString());
        if (version.IsAtLeast(ClusterVersion.Own)) return;
        writer.WriteStartObject("awaiting_upgrade");
        foreach (var peer in version.Before(ClusterVersion.Own).Concat(version.Unknown))
            writer.WriteString(peer.Value, version.Peers[peer]?.ToString());
        writer.WriteEndObject();
    }

    /// <summary>This node has no connections with far members, and misses none.</summary>
    private static void WriteTree(Utf8JsonWriter writer, MembershipSettings settings, IEnumerable<PeerPlan> far)
    {
        WriteHubs(settings.Hubs);
        if (!far.Any()) return;
        writer.WriteStartArray("through_hubs");
        foreach (var peer in far)
        {
            writer.WriteStartObject();
            writer.WriteString("name", peer.Peer.Value);
            WriteHubs(peer.Hubs);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();

        void WriteHubs(IReadOnlyList<NodeName> hubs)
        {
            if (hubs.Count == 0) return;
            writer.WriteStartArray(Tree.Field);
            foreach (var hub in hubs) writer.WriteStringValue(hub.Value);
            writer.WriteEndArray();
        }
    }

    /// <summary>What operators said of this node (<c>set_status</c>).</summary>
    private void WriteStatus(Utf8JsonWriter writer)
    {
        var said = ((string[])[NodeStatus.Availability, NodeStatus.Maintenance, NodeStatus.Primary]).Select(id => (Id: id, Status: _status.Read(id))).Where(said => said.Status is not null).ToList();
        if (said.Count == 0) return;
        writer.WriteStartObject("status");
        foreach (var (id, status) in said) writer.WriteString(id, status);
        writer.WriteEndObject();
    }

    private void WriteConnection(Utf8JsonWriter writer, PeerPlan peer, PeerStatus? status)
    {
        writer.WriteStartObject();
        if (peer.Record is { } record)
        {
            record.WriteFields(writer, field => field is not ("ca" or "authorization" or "__updatedtime__" or "__createdtime__"
                or VersionReport.Field or StoredVersions.FinalizedField));
        }
        else
        {
            writer.WriteString("name", peer.Peer.Value);
            if (peer.Url is { } url) writer.WriteString("url", url);
            writer.WritePropertyName("replicates");
            (peer.Route?.Replicates ?? FlowRule.Full).WriteTo(writer);
        }
        WriteRouteMarks(writer, peer);
        if (peer.PrivateUrl is { } privateUrl) writer.WriteString("privateUrl", privateUrl);
        if (Private?.PathTo(peer)?.Fault is { } fault) writer.WriteString("privateError", fault);
        LinkReport.Write(writer, peer, status);
        EdgeReport.Write(writer, peer);
        if (ReasonOf(peer, status) is { } reason) writer.WriteString("reason", reason);
        if (Clocks.Find(peer.Peer) is { } clock) writer.WriteNumber("clockAheadMs", Math.Round(clock.AheadMs));
        writer.WriteStartArray("database_sockets");
        foreach (var name in DatabasesOf(peer, status))
            sockets.Write(writer, peer, name, databases.Find(name), status?.Databases.GetValueOrDefault(name.Value));
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    /// <summary>Problems that need the operator, in whole sentences: clocks that differ, and changes that are held back because of them.</summary>
    private IEnumerable<string> ClockAlarms(MembershipSnapshot snapshot)
    {
        var clocks = Clocks.All.Where(each => each.Reading.IsWorthAWord && snapshot.Plan.Peers.ContainsKey(each.Peer))
            .Select(each => each.Reading.Describe(snapshot.Settings.Self, each.Peer, EngineSettings.Default.MaxClockAheadMs));
        var held = databases.All.SelectMany(database => HeldChanges.Of(database.Engine).Select(changes => changes.Describe(database.Name)));
        return clocks.Concat(held);
    }

    /// <summary>Every alarm of this node, for <c>cluster_status</c>, <c>cluster_overview</c> and the metric.</summary>
    public IEnumerable<Alarm> Alarms(MembershipSnapshot snapshot)
    {
        foreach (var text in ClockAlarms(snapshot)) yield return new(PartStatus.Warning, "clock", text);
        foreach (var text in LinkReport.Alarms(snapshot.Plan, board)) yield return new(PartStatus.Warning, "link", text);
        foreach (var text in MessageAlarms().Concat(TrimAlarms(snapshot.Settings.Self))) yield return new(PartStatus.Warning, "link", text);
        foreach (var text in CertificateAlarms()) yield return new(PartStatus.Error, "certificate", text);
        foreach (var (hasExpired, text) in ExpiringCertificates()) yield return new(hasExpired ? PartStatus.Error : PartStatus.Warning, "certificate", text);
        foreach (var text in OtherAlarms()) yield return new(PartStatus.Error, "node", text);
        foreach (var route in snapshot.Routes.Problems) yield return new(PartStatus.Warning, "route", $"A route is skipped: {route.Problem}");
        if (!_status.IsAvailable) yield return new(PartStatus.Warning, "availability", "Its availability is set to Unavailable");
        foreach (var alarm in databases.All.SelectMany(AlarmsOf)) yield return alarm;
    }

    private static IEnumerable<Alarm> AlarmsOf(IDatabaseHandle database)
    {
        var name = database.Name;
        if (database.RefusesWrites is { } refusal) yield return new(PartStatus.Error, "storage", $"Database {name} takes no writes: {refusal}");
        if (database.LocalWrites?.Held is { } hold) yield return new(PartStatus.Warning, WaitingWrites, $"Local writes to {name} wait: {hold.Reason}");
        if (database.Engine.Counts.QuarantinedTransactions is > 0 and var count)
            yield return new(PartStatus.Warning, "quarantine", $"The quarantine of {name} holds {count} transaction{(count == 1 ? "" : "s")}");
    }

    /// <summary>Writes wait briefly after every start. That must not alert anyone, so only <c>waiting_writes</c> lists it.</summary>
    private List<string> LastingAlarms(MembershipSnapshot snapshot) =>
        [.. Alarms(snapshot).Where(alarm => alarm.Kind != WaitingWrites).Select(alarm => alarm.Text)];

    private IEnumerable<string> MessageAlarms() =>
        from peer in board.All
        where peer.Databases.Values.Any(database => database.Sending is { HasSkippedMessages: true })
        select $"{peer.Peer} is too old for messages: none reaches it, nor a node that gets its changes only through it. Upgrade it";

    private IEnumerable<string> TrimAlarms(NodeName self) =>
        from database in databases.All
        let positions = database.Engine.Positions
        where !database.Name.IsSystem && positions.Floor.ContainsKey(self)
        from member in view.Of(database.Name) ?? []
        where member.AwaySinceMs is not null && positions.Confirmed.TryGetValue(member.Name, out var confirmed) && confirmed < positions.Floor[self]
        select $"The log of '{database.Name}' no longer has writes of this node that {member.Name} lacks. It will get a copy, which has no messages. "
            + "Bring it back or remove it; a larger disk or logging.auditMaxSize keeps more.";

    private void WriteAlarms(Utf8JsonWriter writer, MembershipSnapshot snapshot)
    {
        var alarms = LastingAlarms(snapshot);
        if (alarms.Count == 0) return;
        writer.WriteStartArray("alarms");
        foreach (var alarm in alarms) writer.WriteStringValue(alarm);
        writer.WriteEndArray();
    }

    /// <summary>
    /// Writes the fields that the original shows for every peer, and those that it adds for a peer with a route. Here they are shown but not gossiped, because
    /// they describe this node.
    /// </summary>
    private static void WriteRouteMarks(Utf8JsonWriter writer, PeerPlan peer)
    {
        bool Lacks(string field) => peer.Record?.Find(field) is null;
        if (Lacks("subscriptions")) writer.WriteNull("subscriptions");
        if (peer.Route is null) return;
        if (Lacks("replicateByDefault")) writer.WriteBoolean("replicateByDefault", peer.Route.Subscriptions is null);
        if (Lacks("isLeader")) writer.WriteBoolean("isLeader", true);
    }

    /// <summary>Why nothing is received from a peer: not dialled, or refused (D37).</summary>
    private static string? ReasonOf(PeerPlan peer, PeerStatus? status)
    {
        if (peer.NotDialled is { } notDialled) return notDialled;
        if (status is null || status.Databases.Values.Any(database => database.Connected)) return null;
        return status.Databases.Values.Select(database => database.LastError).Where(error => error is not null).MaxBy(error => error!.TimeMs)?.Reason;
    }

    public static IEnumerable<DatabaseName> DatabasesOf(PeerPlan peer, PeerStatus? status) =>
        peer.Dialled.Select(link => link.Database)
            .Concat(status?.Databases.Values.Where(database => database.Sending is { Connected: true }).Select(database => database.Database) ?? [])
            .Distinct().OrderBy(name => name.Value, StringComparer.Ordinal);

    /// <summary>
    /// Databases whose rows still mix several moments (rule 23), whether their source is connected or not. That lasts from the first row of a copy until this
    /// node has applied the source's log, up to where the source stood at the end of the copy.
    /// </summary>
    private void WriteCopying(Utf8JsonWriter writer)
    {
        var copying = databases.All.Select(database => (database.Name, database.Engine.Positions)).Where(at => at.Positions is { Copy: not null } or { Rest: not null }).ToList();
        if (copying.Count == 0) return;
        writer.WriteStartArray("copying");
        foreach (var (name, positions) in copying)
        {
            writer.WriteStartObject();
            writer.WriteString("database", name.Value);
            writer.WriteString("from", (positions.Copy?.Source ?? positions.Rest!.Source).Value);
            writer.WriteString("state", positions.Copy is null ? "catching up" : "copying rows");
            if (positions.Copy is { } copy) writer.WriteNumber("records", databases.Find(name)?.Snapshots?.Progress?.Rows ?? copy.Rows);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
    }

    private void WriteIncomplete(Utf8JsonWriter writer)
    {
        var incomplete = databases.All.Where(database => !database.Replica().Allows(ReplicaUse.Read)).ToList();
        if (incomplete.Count == 0) return;
        writer.WriteStartArray("incomplete_databases");
        foreach (var database in incomplete) writer.WriteStringValue(database.Name.Value);
        writer.WriteEndArray();
    }

    /// <summary>Databases whose local writes wait, because peers may hold writes that this node made and lost (rule 16).</summary>
    private void WriteWaiting(Utf8JsonWriter writer)
    {
        var held = databases.All.Where(database => database.LocalWrites?.Held is not null).ToList();
        if (held.Count == 0) return;
        writer.WriteStartArray("waiting_writes");
        foreach (var database in held)
        {
            if (database.LocalWrites!.Held is not { } hold) continue;
            writer.WriteStartObject();
            writer.WriteString("database", database.Name.Value);
            writer.WriteNumber("since", Math.Round(hold.SinceMs));
            writer.WriteString("reason", hold.Reason);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
    }

    /// <summary>Databases that can be read but not written, because the disk is full or cannot be written, or because files are damaged.</summary>
    private void WriteRefusals(Utf8JsonWriter writer)
    {
        var refusing = databases.All.Select(database => (database.Name, Reason: database.RefusesWrites)).Where(database => database.Reason is not null).ToList();
        if (refusing.Count == 0) return;
        writer.WriteStartArray("refused_writes");
        foreach (var (name, reason) in refusing)
        {
            writer.WriteStartObject();
            writer.WriteString("database", name.Value);
            writer.WriteString("reason", reason);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    /// <summary>The old files of databases that began empty when this node rejoined (rule 25). Removing them is left to the operator.</summary>
    private void WriteAside(Utf8JsonWriter writer)
    {
        var folders = databases.Aside;
        if (folders.Count == 0) return;
        writer.WriteStartArray("set_aside");
        foreach (var folder in folders) writer.WriteStringValue(folder);
        writer.WriteEndArray();
    }

    /// <summary>
    /// What comparisons with peers found since the start (rule 28). Tables differ only after a disk failed, through a bug, or after two disasters at once.
    /// </summary>
    private void WriteComparison(Utf8JsonWriter writer)
    {
        var figures = comparison.Figures;
        if (figures.LastAtMs is not { } last) return;
        writer.WriteStartObject("comparison");
        writer.WriteNumber("last", Math.Round(last));
        writer.WriteNumber("compared", figures.Compared);
        writer.WriteNumber("differed", figures.Differed);
        writer.WriteNumber("healed_here", figures.HealedHere);
        writer.WriteNumber("healed_there", figures.HealedThere);
        writer.WriteNumber("failed", figures.Failed);
        if (figures.LastDifference is { } difference) writer.WriteString("last_difference", difference);
        writer.WriteEndObject();
    }

    private static void WriteProblems(Utf8JsonWriter writer, MembershipSnapshot snapshot)
    {
        if (snapshot.Routes.Problems.IsEmpty) return;
        writer.WriteStartArray("skipped_routes");
        foreach (var problem in snapshot.Routes.Problems)
        {
            writer.WriteStartObject();
            writer.WritePropertyName("route");
            problem.AsWritten.WriteTo(writer);
            writer.WriteString("reason", problem.Problem);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
    }
}
