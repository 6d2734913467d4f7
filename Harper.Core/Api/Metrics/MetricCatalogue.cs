using System.Collections.Immutable;
using static Harper.Core.Metrics.MetricFold;
using static Harper.Core.Metrics.MetricUnit;

namespace Harper.Core.Metrics;

/// <summary>
/// Declares every metric. <c>/metrics</c>, <c>get_metrics</c>, the export to OpenTelemetry, analytics, <c>harper top</c> and the table in docs/reference/metrics.md
/// take names, kinds and units from here.
/// </summary>
public static class MetricCatalogue
{
    private static readonly List<Metric> Declared = [];
    private static readonly ImmutableArray<string> ByDatabase = ["database"], ByTable = ["database", "table"], ByLink = ["peer", "database"];

    public static readonly Metric NodeInfo = Gauge("harper.node.info", None, "Always 1; the labels name the node and its version", ["node", "version"]);
    public static readonly Metric Alarms = Gauge("harper.alarms", None, "Alarms that cluster_status shows", []);
    public static readonly Metric PartStatus = Gauge("harper.part.status", None, "How a part is doing in get_status: 0 healthy, 1 warning, 2 error", ["part"], Max);

    public static readonly Metric RequestDuration = Histogram(
        "harper.request.duration", "Time from the headers of an HTTP request to the end of its answer", ["api", "route", "method", "status"]);
    public static readonly Metric ActiveRequests = Gauge("harper.requests.active", None, "HTTP requests under way, with open subscriptions", []);

    internal static readonly Metric PostgresClients = Gauge("harper.postgres.clients", None, "Connected clients of PostgreSQL's protocol", []);
    internal static readonly Metric PostgresStatements = Counter("harper.postgres.statements", None, "Statements that they have run", []);
    internal static readonly Metric PostgresBinds =
        Counter("harper.postgres.binds", None, "Queries and writes that had to be bound, because the statement cache lacked them", []);
    internal static readonly Metric PostgresErrors = Counter("harper.postgres.errors", None, "Errors that they were told, by SQLSTATE", ["code"]);
    internal static readonly Metric SlotLag =
        Gauge("harper.postgres.slot.lag", Seconds, "Age of the oldest transaction that a replication slot has not confirmed", ["database", "slot"], Max);
    internal static readonly Metric SlotLost =
        Gauge("harper.postgres.slot.lost", None, "1 if this node's log lacks changes that a replication slot needs", ["database", "slot"], Max);
    internal static readonly Metric MqttClients = Gauge("harper.mqtt.clients", None, "Connected clients of MQTT", []);
    internal static readonly Metric MqttSubscriptions = Gauge("harper.mqtt.subscriptions", None, "Topic filters of the connected clients", []);
    internal static readonly Metric MqttPublished = Counter("harper.mqtt.published", None, "Publishes of clients that were stored, by the table of their topics", ByTable);
    internal static readonly Metric MqttDelivered = Counter("harper.mqtt.delivered", None, "Publishes sent to subscribers", ByTable);
    internal static readonly Metric MqttRefusals = Counter("harper.mqtt.refusals", None, "Refused packets and connections that the node ended, by the reason of MQTT 5", ["reason"]);
    internal static readonly Metric MqttDropped = Counter("harper.mqtt.dropped", None, "Refused publishes that were acknowledged and are lost", ["reason"]);

    public static readonly Metric CommitDuration = Histogram("harper.commit.duration", "Time to resolve, write and sync one batch", []);
    public static readonly Metric CommitQueue = Gauge("harper.commit.queue", Bytes, "What waits for the writer", ByDatabase);
    public static readonly Metric CommitRefusals = Counter("harper.commit.refusals", None, "Transactions refused because too much was waiting", ByDatabase);
    public static readonly Metric Transactions = Counter("harper.database.transactions", None, "Transactions logged, of clients and of peers", ByDatabase);
    public static readonly Metric Writable = Gauge("harper.database.writable", None, "1 if the database takes writes of clients now", ByDatabase, Min);
    public static readonly Metric DatabaseSize = Gauge("harper.database.size", Bytes, "Rows, indexes, log and blobs as they are stored", ByDatabase);
    public static readonly Metric LogSize = Gauge("harper.database.log.size", Bytes, "The transaction log before compression", ByDatabase);
    public static readonly Metric DiskFree = Gauge("harper.disk.free", Bytes, "Free room on the disk of the database", ByDatabase, Min);
    public static readonly Metric DiskSize = Gauge("harper.disk.size", Bytes, "Size of the disk of the database", ByDatabase, Max);
    public static readonly Metric Quarantined = Gauge("harper.quarantine.transactions", None, "Transactions that are set aside", ByDatabase);
    public static readonly Metric QuarantineSize = Gauge("harper.quarantine.size", Bytes, "Size of the transactions that are set aside", ByDatabase);
    internal static readonly Metric ConflictsWon =
        Counter("harper.conflicts", None, "Writes of other nodes that lost a conflict against one of this node", ByDatabase);

    internal static readonly Metric ConstraintViolations =
        Gauge("harper.constraint.violations", None, "Violations that merges have left in a table with local constraints", ByTable);

    public static readonly Metric TableRows = Gauge("harper.table.rows", None, "Rows of the table", ByTable);
    public static readonly Metric TableSize = Gauge("harper.table.size", Bytes, "The table's share of the stored rows, estimated by their number", ByTable);
    public static readonly Metric RecordsRead = Counter("harper.table.records.read", None, "Records that lookups and searches found", ByTable);
    public static readonly Metric BytesRead = Counter("harper.table.read", Bytes, "Size of the records that were found", ByTable);
    public static readonly Metric RecordsWritten = Counter("harper.table.records.written", None, "Changes logged, of clients and of peers", ByTable);
    public static readonly Metric BytesWritten = Counter("harper.table.written", Bytes, "Size of the changes that were logged", ByTable);

    public static readonly Metric Connected = Gauge("harper.replication.connected", None, "1 if a write on the peer would arrive here now", ByLink, Min);
    public static readonly Metric Lag = Gauge("harper.replication.lag", Seconds, "How far the nodes are apart in the worse direction; absent in a copy", ByLink, Max);
    public static readonly Metric BacklogTransactions = Gauge("harper.replication.backlog.transactions", None, "Unconfirmed transactions, both ways", ByLink);
    public static readonly Metric BacklogSize = Gauge("harper.replication.backlog", Bytes, "Size of the unconfirmed transactions", ByLink);
    public static readonly Metric BytesReceived = Counter("harper.replication.received", Bytes, "Taken from the peer over the present connection", ByLink);
    public static readonly Metric BytesSent = Counter("harper.replication.sent", Bytes, "Given to the peer over the present connection", ByLink);
    internal static readonly Metric BytesSaved = Counter("harper.replication.saved", Bytes, "Saved by compression on the present connections", ByLink);
    internal static readonly Metric LinkPaused = Gauge("harper.link.paused", None, "1 while the link is paused, here or on the peer", ["peer"], Max);
    internal static readonly Metric LinkRateLimit = Gauge("harper.link.rate_limit", Bytes, "What may cross the link in a second, if it is limited", ["peer"], Max);
    internal static readonly Metric LinkThrottled = Counter("harper.link.throttled", Seconds, "How long messages waited here for the rate limit", ["peer"]);
    public static readonly Metric ReplicationDelay = Histogram("harper.replication.delay", "Age of another node's transaction when it is durable here", ["origin"]);
    public static readonly Metric RoundTrip = Gauge("harper.peer.round_trip", Seconds, "The slowest of the last pings of the peer's connections", ["peer"], Max);
    public static readonly Metric ClockAhead = Gauge("harper.peer.clock_ahead", Seconds, "How far the peer's clock is surely ahead; negative: behind", ["peer"], Max);
    public static readonly Metric Copying = Gauge("harper.copy.running", None, "1 until a copy into this node has ended and caught up", ByDatabase, Max);
    public static readonly Metric CopiedRows = Gauge("harper.copy.rows", None, "Rows that the running copy has brought", ByDatabase);
    public static readonly Metric ExpectedRows = Gauge("harper.copy.expected_rows", None, "Rows that the running copy will bring, if its source says so", ByDatabase);
    public static readonly Metric Differences = Counter("harper.comparison.differences", None, "Tables that a comparison with a peer found to differ", []);

    internal static readonly Metric ConsensusMajority = Gauge("harper.consensus.majority", None, "1 if agreed tables and locks can be decided now", [], Min);
    internal static readonly Metric ConsensusLeader = Gauge("harper.consensus.leader", None, "1 if this node leads the voters", []);
    internal static readonly Metric ConsensusTerm = Gauge("harper.consensus.term", None, "Rises with every election", [], Max);
    internal static readonly Metric ConsensusVoter = Gauge("harper.consensus.voter", None, "One for each voter: 1 if this node reaches it", ["voter"], Min);

    public static readonly Metric CopiesShort = Gauge("harper.residency.degraded", None, "1 while records of a spread table may not have the copies that were asked for", ByTable, Max);
    public static readonly Metric RecordsMissing = Gauge("harper.residency.missing", None, "Records that are whole on no node that answers, up to 20,000", ByTable);
    public static readonly Metric RecordsUnchecked = Gauge("harper.residency.unchecked", None, "Records that a running check or repair has yet to look at", ByTable);
    public static readonly Metric RecordsFetched = Counter("harper.residency.fetched", None, "Records that this node has fetched to hold them", ByTable);
    public static readonly Metric RecordsReleased = Counter("harper.residency.released", None, "Records whose values this node has left to their holders", ByTable);

    public static readonly Metric CertificateLeft = Gauge(
        "harper.certificate.remaining", Seconds, "Time until a certificate that the node shows, or an authority that it trusts, ends", ["name", "kind"], Max);

    public static readonly Metric BackupFailed = Gauge("harper.backup.failed", None, "1 if the last scheduled backup failed", []);
    public static readonly Metric BackupTaken = Gauge("harper.backup.last_success.timestamp", Seconds, "When the newest checked backup was begun", []);
    public static readonly Metric BackupDue = Gauge("harper.backup.due.timestamp", Seconds, "When the backup after the newest checked one is or was due", []);
    public static readonly Metric BackupSize = Gauge("harper.backup.size", Bytes, "Size of the newest checked backup", []);
    internal static readonly Metric BucketLag = Gauge("harper.bucket.lag", Seconds, "Age of the oldest write that the bucket may lack", []);
    internal static readonly Metric BucketRestorable = Gauge("harper.bucket.restorable", None, "1 if the bucket has a base of every database", []);
    internal static readonly Metric BucketObjects = Counter("harper.bucket.objects", None, "Objects written to the bucket", []);
    internal static readonly Metric BucketBytes = Counter("harper.bucket.written", Bytes, "Bytes written to the bucket", []);

    public static readonly Metric WriteBuffers = Gauge("harper.rocksdb.memtables", Bytes, "Writes that RocksDB holds in memory", ByDatabase);
    public static readonly Metric PendingCompaction = Gauge("harper.rocksdb.pending_compaction", Bytes, "What compactions still have to rewrite", ByDatabase);
    public static readonly Metric Compactions = Gauge("harper.rocksdb.running_compactions", None, "Compactions under way", ByDatabase);
    public static readonly Metric Stalled = Gauge("harper.rocksdb.stalled", None, "1 while RocksDB slows or stops writes", ByDatabase, Max);
    public static readonly Metric Snapshots = Gauge("harper.rocksdb.snapshots", None, "Snapshots that readers hold", ByDatabase);
    public static readonly Metric BlockCache = Gauge("harper.rocksdb.block_cache", Bytes, "Use of the cache that all databases share", [], Max);

    public static readonly Metric Cpu = Counter("process.cpu.time", Seconds, "Processor time, in user and in system mode", ["cpu_mode"]);
    public static readonly Metric Processors = Gauge("process.processors", None, "Processors that the process may use", []);
    public static readonly Metric ResidentMemory = Gauge("process.resident_memory", Bytes, "Resident memory", []);
    public static readonly Metric Started = Gauge("process.start_time", Seconds, "When the process started, since 1970", []);
    public static readonly Metric OpenFiles = Gauge("process.open_fds", None, "Open files and sockets (Linux)", []);
    public static readonly Metric MaxFiles = Gauge("process.max_fds", None, "The limit of open files and sockets (Linux)", []);
    public static readonly Metric PageFaults = Counter("process.paging.faults", None, "Minor and major page faults (Linux)", ["type"]);
    public static readonly Metric ContextSwitches = Counter("process.context_switches", None, "Voluntary and involuntary context switches (Linux)", ["type"]);
    public static readonly Metric DiskIo = Counter("process.disk.io", Bytes, "Read from and written to disks (Linux)", ["direction"]);
    public static readonly Metric HeapUsed = Gauge("dotnet.gc.heap.used", Bytes, "Managed objects, with garbage that is not collected yet", []);
    public static readonly Metric HeapCommitted = Gauge("dotnet.gc.heap.committed", Bytes, "Memory of the managed heap after the last collection", []);
    public static readonly Metric HeapLimit = Gauge("dotnet.gc.heap.limit", Bytes, "Memory that the managed heap may take", []);
    public static readonly Metric Allocated = Counter("dotnet.gc.heap.allocated", Bytes, "Allocated on the managed heap", []);
    public static readonly Metric Collections = Counter("dotnet.gc.collections", None, "Garbage collections, by their oldest generation", ["gc_heap_generation"]);
    public static readonly Metric GcPause = Counter("dotnet.gc.pause.time", Seconds, "Time for which garbage collections stopped the process", []);
    public static readonly Metric PoolThreads = Gauge("dotnet.thread_pool.threads", None, "Threads of the pool", []);
    public static readonly Metric PoolQueue = Gauge("dotnet.thread_pool.queue.length", None, "Work that waits for a thread of the pool", []);

    public static IReadOnlyList<Metric> All => Declared;

    private static Metric Gauge(string name, MetricUnit unit, string help, ImmutableArray<string> labels, MetricFold fold = Sum) =>
        Add(new Metric(name, MetricKind.Gauge, unit, help, labels, fold));

    private static Metric Counter(string name, MetricUnit unit, string help, ImmutableArray<string> labels) =>
        Add(new Metric(name, MetricKind.Counter, unit, help, labels, Sum));

    private static Metric Histogram(string name, string help, ImmutableArray<string> labels) => Add(new Metric(name, MetricKind.Histogram, Seconds, help, labels, Sum));

    private static Metric Add(Metric metric)
    {
        Declared.Add(metric);
        return metric;
    }
}
