using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>
/// A road gets rules by row from its session. Code that reaches records in another way must be named here, with the reason why it may (ADR 26).
/// </summary>
public sealed partial class RuledRoadShapeSpecs
{
    private static readonly string[] Layers = ["Harper.Core/Queries/", "Harper.Actors/Data/", "Harper.Actors/Api/", "Harper.Host/", "Modules/"];

    /// <summary>Folders and files.</summary>
    private static readonly string[] Known =
    [
        // They apply the rule themselves, or hand their records only to code that does.
        "DataSession", "DataAccess", "TableWrites", "IQueryScope", "PreparedKeyRead", "PreparedRecord", "PreparedWrite", "RecordLoad", "RecordCounts",
        "TableDescription", "LoggedChanges", "SpreadRelations", "SubscribedQuery", "ChangeFeed", "LogSource", "ChangeSorter", "EarlierEvents", "MessageFeed",
        "ResultWatch", "LogTopicFeed", "Publication", "LocalTopicSource", "RecordCalls", "ScriptServices",

        // They find the rows that a subscriber has gained or lost, and give out only those that its rule shows.
        "FollowedRule", "RelatedChanges",

        // It looks only at a row that the caller has read, or hands a version to the writer, for whom a hidden row meets no date.
        "DatedRecord",

        // They reach only the content of a file that the caller has read or sent.
        "FileContent", "SentFiles",

        // Constraints hold among all rows. These give out no hidden row, and no counter to a caller without a right to its table.
        "SessionRows", "PgSequences",

        // The first only keeps views for sessions. The second hands rows to the next life of their table, and to no caller.
        "SharedSnapshot", "WholeTable",

        // It looks only whether a row that the caller locks has a write intent.
        "IntentWaits",

        // It reads only the versions of the rows that the caller writes.
        "PgLocks/Commits",

        // They check keys and versions among all rows. IntentPolicy decides which of them a large transaction may change and return.
        "LatestRows", "IntentSteps",

        // They check a written row against the caller's policy, and give out only the verdict.
        "RolePolicyCheck", "PendingRuleScope",

        // They compare the versions of rows, and give out none.
        "PgIsolation", "SeenReplication", "WriteDependencies",

        // They only fix the moment of a view, and read through the caller's session.
        "PointSource", "StatementWriter",

        // It looks only at index entries, to plan a search that goes through the caller's session.
        "TableIndex",

        // It writes only the catalog row of a database as the node, and refuses LISTEN to a caller under a rule.
        "SessionNotifications",

        // WalSender refuses a caller under a rule, and a slot's snapshot is read through the caller's session.
        "WalSender", "SlotStore", "SlotStatus", "LogicalDecoder",

        // It looks only at the table names of quarantined changes.
        "RewriteFences",

        // It reads no stored record, and commits nothing.
        "UnstoredRecord",

        // It reports only the names of indexes, to the operator.
        "DuplicateKeyCheck",

        // The first only counts violations. The second tests each of their rows with the caller's session.
        "ViolationChecker", "MergeReport",

        // They show only the types of columns.
        "SqlHost", "PgTable", "UploadOperations", "UploadSurvey",

        // It looks whether a column is empty, and rewrites records only for a super_user.
        "LoadedTypes",

        // No caller with a rule reaches them.
        "Modules/Harper/Bucket", "Operations/Cluster", "Operations/Comparison", "DeleteBeforeOperation", "ExportOperations", "LogWalk",
        "QuarantineOperations", "Revival",

        // They work for the node or its operator.
        "JobTable", "JobOperations", "ResumableJobs", "MqttTables", "Wills", "CrossedWills", "NodeStatus", "ComponentRecords",
        "AnnouncedPublishes", "ComponentTables", "DeviceTable", "DotNetRuntime", "Leader", "EmbeddedNode", "Security", "CommandLine",
    ];

    [Fact]
    public void A_new_road_should_read_and_write_through_a_session() => Assert.Empty(
        from path in Repository.ServerSources()
        let name = Repository.Relative(path)
        where Layers.Any(layer => name.StartsWith(layer, StringComparison.Ordinal))
        where !Known.Any(known => $"/{name}".Replace('.', '/').Contains($"/{known}/", StringComparison.Ordinal))
        where WayAround().IsMatch(File.ReadAllText(path))
        select name);

    [GeneratedRegex(@"\b(Open(Client)?View|ReadLog|ReadLogBackwards|ReadEvents|ReadQuarantine|TryReadLatest|(View|Search)WithHiddenRows|WithAllRows"
        + @"|CommitRequest\.Local)\(|SuperUser: true\)|Pipeline\.Commit|[wW]rites\.(Commit|Write)Async\(")]
    private static partial Regex WayAround();
}
