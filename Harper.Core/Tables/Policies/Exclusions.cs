using System.Collections.Immutable;
using static Harper.Core.Schema.TableFeature;
using static Harper.Core.Schema.TableKinds;

namespace Harper.Core.Schema;

/// <summary>Two things that do not go together.</summary>
/// <param name="Title">The feature, as the manual calls it.</param>
/// <param name="Kind">The tables that lack it; plain: something else excludes it, which <paramref name="With"/> names.</param>
/// <param name="Words">The refusal, or what happens instead. <c>{table}</c> and <c>{name}</c> stand for what it speaks of.</param>
internal sealed record Exclusion(TableFeature Feature, string Title, TableKinds Kind, string With, bool IsRefused, string Words)
{
    public string Say(string table, string name) =>
        string.Join(name, Words.Split("{name}").Select(part => part.Replace("{table}", table, StringComparison.Ordinal)));
}

/// <summary>The one list of what does not go together. Refusals take their words from it, and so does docs/reference/combinations.md.</summary>
internal static class Exclusions
{
    private const string WithoutConstraints = "an eventually consistent table without local constraints";

    public static readonly ImmutableArray<Exclusion> All =
    [
        Refused(Spreading, "`replicateTo`, `residency` or `setResidency` for the table", Agreed,
            "Table '{table}' cannot both be spread and have consistency \"cluster\", because whichever node leads needs every record"),
        Refused(Spreading, "`residency` or `set_residency` for the table", LocalConstraints,
            "Table '{table}' cannot be sharded, because each node needs all rows to check its constraints: use a row filter instead"),
        Refused(WishedReplicas, "`replicateTo` in a write", LocalConstraints,
            "Each node needs all rows of '{table}' to check its constraints: leave 'replicateTo' out"),
        Refused(LocalDelete, "`delete_records_before`", LocalConstraints,
            "Rows of '{table}' cannot be deleted on this node alone, because that would bypass its constraints: use 'delete'"),
        Refused(StayingLocal, "`replicate: false`", Agreed, "Table '{table}' cannot both stay on this node and have consistency \"cluster\""),
        Refused(WishedReplicas, "`replicateTo` in a write", Agreed,
            "The records of '{table}' lie on every node, because the cluster agrees on them: leave 'replicateTo' out"),
        Refused(WishedReplicas, "`replicateTo` in a write", Strict,
            "The rule of '{table}' is strict, so a write cannot say where its records lie: leave 'replicateTo' out"),
        Refused(PlacingFunction, "`setResidency`", Strict,
            "The rule of '{table}' is strict, so no function can say where its records lie: change it with set_residency first"),
        Refused(MixedTransaction, "a transaction that also writes other kinds of table", Agreed,
            "One transaction cannot write both '{table}', on which the cluster agrees, and the ordinary table '{name}': "
            + "commit the two apart, or give both tables consistency: \"cluster\""),
        Refused(SeveralPlaces, "a transaction across places", Strict,
            "One transaction cannot write to several strict places ({name}), so nothing was written: send one for each place"),
        Refused(LocalDelete, "`delete_records_before`", Spread,
            "Records of '{table}' cannot be deleted on this node alone, because it may be their last holder: use 'delete', or give the table an expiration"),
        Refused(LocalDelete, "`delete_records_before`", Agreed,
            "Records of '{table}' cannot be deleted on this node alone, because the cluster agrees on them: use 'delete', or an expiration"),
        Refused(AdditionInPut, "an increment in a `PUT` of an existing record", Spread,
            "A put replaces the record, so it cannot add to '{name}': send a patch, or put the number itself"),
        Refused(Renaming, "renaming an attribute", Spread,
            "The replicas of '{table}' compare their rows by the names of the attributes, so none can be renamed: add another, and copy the values"),
        Refused(Publication, "publications for logical replication", Spread,
            "Table '{table}' is sharded or geo-pinned, so no node has all of its changes: publish a list of tables without it, or copy it to a new table"),
        Refused(LargeFile, "files of more than 8 MiB", Spread,
            "Files of '{table}' may have 8 MiB, because they move with their spread record: keep larger ones in an ordinary table"),
        Refused(LargeFile, "files of more than 8 MiB", Agreed,
            "Files of '{table}' may have 8 MiB, because the cluster decides on their bytes: keep larger ones in an ordinary table"),
        Refused(Publishing, "published messages", Strict,
            "The rule of '{table}' is strict, and messages go to every node: publish them in another table"),
        Refused(Will, "MQTT will messages", Strict, "A will is stored on every node, so it cannot have a topic of a strict table"),
        Refused(StoredKeys, "a durable or shared subscription by key", Strict,
            "The filters of durable and shared subscriptions are stored on every node, so they cannot name keys of a strict table: use wildcards alone"),
        Refused(Download, "imports from a URL or S3 on a node outside the place", Strict,
            "This node is outside of a strict place of '{table}', so it downloads no file of its records: use 'harper import'"),
        Refused(ExportToFile, "exports to a file or S3 on a node outside the place", Strict,
            "This node is outside of a strict place of '{table}', so it writes no file that may hold its records: "
            + "use 'harper export' or export_records, which send them to you"),
        Refused(ForeignBucket, "continuous backup without `storage.bucket.inPlace`", Strict,
            "The rule of '{table}' is strict, so this node writes nothing of '{name}': "
            + "set storage.bucket.inPlace, and then name a bucket inside its place on this node"),
        Refused(RowFilter, "replication row filters", Strict,
            "strict tables take no filter on rows, so nothing of {table} flows"),
        Refused(LocalDrop, "a drop on one node", Agreed,
            "The cluster agrees on {table}, so all its nodes must have the same records: send {name} with 'replicated': true. "
            + "Only for a node that has missed such a drop, say 'replicated': false"),
        Refused(UnsharedDatabase, "a database that is sharded, or that a voter does not list", Agreed,
            "The cluster agrees on '{table}', so it must replicate between all voters, but it does not between this node and {name}: "
            + "list the database in 'replication.databases', without 'sharded'"),
        Refused(OlderVoter, "a voter of an earlier release that has only part of the table", Agreed,
            "The cluster agrees on '{table}', and {name} votes without having all of it, as earlier versions do: upgrade that node and start it"),
        Refused(OneWayWrite, "a write from a node that does not exchange the table both ways", Agreed,
            "Nothing was changed, because the directions of {table} do not allow it to {name}"),
        Refused(QueuedWrite, "offline writes", Agreed, "The cluster agrees on '{table}', so it takes no offline writes: write it while connected"),
        Refused(QueuedWrite, "offline writes", Strict, "The rule of '{table}' is strict, so it takes no offline writes: write it while connected"),
        Refused(QueuedWriteToClass, "offline writes", "a class with its own methods for writing",
            "The class at /{table} has code of its own for writes, so it takes no offline writes: write it while connected"),
        Refused(Uniqueness, "`@unique`", "an eventually consistent table",
            "Attribute '{name}' can be unique only if the cluster agrees on its table: give '{table}' consistency: \"cluster\""),
        Refused(ReadLeases, "read leases", "an eventually consistent table",
            "Read leases need a strongly consistent table: give '{table}' consistency \"cluster\", or leave the option out"),
        Refused(Rewriting, "DDL that rewrites the table", WithoutConstraints,
            "The rows of '{table}' would have to be rewritten, while a node that is away may still write them: create another table and copy them"),
        Refused(Locking, "`FOR UPDATE`, `LOCK TABLE` and `SERIALIZABLE`", WithoutConstraints,
            "{name} needs locks, which the eventually consistent table '{table}' lacks: give it consistency = cluster, or constraints = local"),
        Refused(DeclaringWithRows, "DDL and writes in one transaction", WithoutConstraints,
            "One transaction cannot both change the schema and write the ordinary table '{table}': commit between the two"),
        Refused(EditingDeclared, "changing it by an operation or a schema file, other than to export it", "a table that SQL has declared",
            "Table '{table}' was declared by SQL, so change or drop it with ALTER TABLE or DROP TABLE on PostgreSQL's port"),
        Refused(OlderMember, "declaring anything by SQL, and replicating a database that has such declarations", "a member of an earlier version",
            "Database '{table}' cannot have a schema by SQL beside {name}, which runs an earlier version: upgrade that node"),
        Refused(SpreadingLocal, "`set_residency`", "a table that does not replicate",
            "Table '{table}' does not replicate, so its records cannot lie on other nodes"),
        Refused(SpreadingPublished, "`set_residency`, `setResidency` and `replicateTo` in a write", "a table in a publication",
            "Table '{table}' is published, so every node needs all of its rows: remove it from its publications before you shard it or use 'replicateTo'"),
        Refused(FilteredComparison, "comparing the two nodes", "a filter on rows",
            "'{table}' has a filter on rows between the two nodes, so they do not compare it: resync_database copies it anew"),
        Refused(EdgeOfEdge, "edges of its own", "an edge", "this node is an edge of {name} there, and so cannot have edges of its own"),
        Refused(JoinThroughLeaf, "a join token", "a leaf", "No node can join through a leaf: ask one of its hubs for the token ({name})"),
        Refused(RuleIntoTable, "a policy that reads the table", Spread,
            "no rule can look into '{table}', because its records lie on some nodes only: keep that table on every node"),
        Refused(RuleIntoFilteredTable, "a policy that reads the table, on the edge", "a filter on rows",
            "this edge has only some rows of '{table}', into which the rule looks: ask a hub, or take the filter off that table"),
        Refused(RuleIntoMissingTable, "a policy that reads the table", "a node that lacks a table",
            "the rule looks into '{table}', which is not here: deploy or replicate that table"),
        Differs(RuleInWritersTurn, "a write under a policy that reads eventual tables", Agreed, "The node that was asked reads them first"),
        Differs(RuleInWritersTurn, "a write under a policy that reads eventual tables", Strict, "The node that was asked reads them first"),
        Differs(OfflineWrite, "a write without other nodes", Routed, "`insert`, `update` and conditions need a replica in reach"),
        Differs(OfflineWrite, "a write without other nodes", Agreed, "Every write needs a quorum"),
        Differs(Snapshot, "snapshot reads", Spread, "A search can show a part of a transaction"),
        Differs(IndexAlone, "index-only scans", Spread, "The records are read, and SQL sorts a join by itself"),
        Differs(BlockScan, "the column cache", Spread, "Only SQL has them, and only if the table is fully sharded"),
        Differs(ShortWay, "the fast path", Spread, "Requests take the usual way, because they may wait for other nodes"),
        Differs(ShortRestWrite, "the fast path for writes of REST", Agreed, "They take the usual way"),
        Differs(ShortRestWrite, "the fast path for writes of REST", LocalConstraints, "They take the general path"),
        Differs(OverlappingCommits, "overlapping commits of one MQTT client", Spread, "In the whole database each waits for the one before it"),
        Differs(EarlyReads, "showing a peer's changes before the sync", Spread,
            "In the whole database they show after it, because a replica vouches for what it shows"),
        Differs(LocalExpiry, "removing expired records by the node's clock", Agreed, "They are removed by the time of the cluster"),
        Differs(ConflictList, "the list of conflicts", Routed, "Only replicas notice a conflict, so most are missed. The answer names such tables"),
        Differs(SchemaCheck, "checking stored records against a new schema", Routed, "Each node checks its share, and says so"),
        Differs(WholeBackup, "an archive", Spread, "It holds the share of its node: use a [bucket](../operate/bucket.md), or back up every node"),
        Differs(LeavingPlaces, "Harper nodes, earlier versions and nodes in one direction", Strict, "They get nothing of the table"),
        new(OriginalPeer, "Harper nodes", Plain, "a table that SQL has declared", IsRefused: false, "They get nothing of the table"),
        Differs(ForeignWrite, "writes on Harper nodes and earlier versions", Agreed,
            "They are merged with an alarm, and can break a condition or a unique value"),
        Differs(RoutingAlways, "records that an application, a Harper node or only single writes place", Spread,
            "The table is [not fully sharded](../operate/sharding.md#tables-that-are-not-routed), so every node has each key"),
        new(FarMember, "limits of links, confirmations and comparisons", Plain, "a leaf", IsRefused: false,
            "They work only [between neighbours](../operate/hubs-and-leaves.md)"),
    ];

    /// <summary>The refusal of a feature that has one row, for code that has met its case.</summary>
    public static string WordsOf(TableFeature feature, string table = "", string name = "") => All.Single(each => each.Feature == feature).Say(table, name);

    private static Exclusion Refused(TableFeature feature, string title, TableKinds kind, string words) =>
        new(feature, title, kind, NameOf(kind), IsRefused: true, words);

    private static Exclusion Refused(TableFeature feature, string title, string with, string words) => new(feature, title, Plain, with, IsRefused: true, words);

    private static Exclusion Differs(TableFeature feature, string title, TableKinds kind, string words) =>
        new(feature, title, kind, NameOf(kind), IsRefused: false, words);

    private static string NameOf(TableKinds kind) => kind switch
    {
        Spread => "a sharded table",
        Routed => "a fully sharded table",
        Strict => "a geo-pinned table",
        LocalConstraints => "a table with local constraints",
        _ => "a strongly consistent table",
    };
}
