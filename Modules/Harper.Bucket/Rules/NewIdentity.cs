using System.Globalization;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Journal;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Buckets;

/// <summary>Takes from a rebuilt database what belonged to the node that wrote it.</summary>
internal static class NewIdentity
{
    /// <summary>A restore leaves the removal of a node of such a name, which reaches every node that joins. No host name has a tilde.</summary>
    private const string EraMark = "restored~";

    /// <summary>The other tables of <c>system</c> hold certificates, sessions, jobs and states of the former node.</summary>
    private static readonly string[] Inherited = [SystemTables.NodesName, "hdb_user", "hdb_role", "hdb_shared_account", "hdb_info", "hdb_dataloader_hash"];

    /// <summary>Every former node counts as removed. So a survivor is not let in, and comes back only with empty databases (rule 25).</summary>
    public static void OfSystem(Replica system, NodeName self, IEnumerable<string> former, UsedKeys used, double now)
    {
        foreach (var table in SystemTables.All) system.Edit(new SchemaEdit.EnsureTable(table, Declared: true));
        system.Edit(new SchemaEdit.NoteUsedKeys(used.WithMargin()));
        Empty(system, table => !Inherited.Contains(table.Name.Value));
        var own = KeyCodec.FromText(self.Value);
        var removals = system.Rows(SystemTables.Nodes).SelectMany(rows => rows).Select(row => row.Key)
            .Union(former.Append($"{EraMark}{now:0}").Select(name => KeyCodec.FromText(name)))
            .Where(key => key != own).Select(key => new LoggedChange(new Change(SystemTables.Nodes, key, ChangeKind.Delete, EncodedRecord.Empty), false));
        var positions = system.Engine.Positions;
        var version = Math.Max(now, Math.BitIncrement(positions.Head));
        var entry = new LoggedTransaction(version, new Stamp(version, self), positions.Through.GetValueOrDefault(self), null, [.. removals]);
        system.Add(new CommitRequest.Replay(entry, new HashSet<TableName>()));
        system.Add(new CommitRequest.PutRows([new RowImage(SystemTables.Nodes, own, null)]));
    }

    /// <summary>Names the last restore from which a cluster stems; empty: none.</summary>
    public static string EraOf(NodeRecords records) =>
        records.Removed.Select(name => name.Value).Where(name => name.StartsWith(EraMark, StringComparison.Ordinal)).Max(StringComparer.Ordinal) ?? "";

    /// <summary>When the restore of an era took place; 0: there was none.</summary>
    public static double BeginningOf(string era) =>
        era.Length > EraMark.Length && double.TryParse(era.AsSpan(EraMark.Length), CultureInfo.InvariantCulture, out var time) ? time : 0;

    /// <summary>Whether a new node may take the database, and go on from its vector alone.</summary>
    public static bool MaySeed(RestoreSource source, List<TableDefinition> tables) => source.Base.Database != DatabaseName.System.Value
        && source.State is { IsWhole: true, HasOriginals: false } && tables.TrueForAll(table => table.Allows(TableFeature.ForeignBucket));

    /// <summary>Leaves what a first copy from that node would have brought.</summary>
    public static void OfJoiner(Replica replica, IEnumerable<TableDefinition> tables)
    {
        var handed = tables.Where(BucketRules.IsHandedOver).Select(table => table.Name).ToHashSet();
        foreach (var table in replica.Engine.Catalog.Lacking(TableFeature.WholeBackup)) replica.Edit(new SchemaEdit.Route(table.Name, null));
        Empty(replica, table => table.Replicate == false || handed.Contains(table.Name));
        foreach (var table in handed) replica.Edit(new SchemaEdit.JoinRouting(table));
    }

    private static void Empty(Replica replica, Func<TableDefinition, bool> which)
    {
        foreach (var table in replica.Engine.StoredTables.Where(table => table.DroppedAt is null && which(table.Definition)).ToList())
            foreach (var portion in replica.Rows(table.Definition.Name))
                replica.Add(new CommitRequest.PutRows(portion.ConvertAll(row => row with { Row = null })));
    }
}
