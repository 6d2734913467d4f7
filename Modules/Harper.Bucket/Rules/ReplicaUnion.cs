using System.Collections.Immutable;
using Harper.Core.Backups;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Journal;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Buckets;

/// <summary>
/// Gives one rebuilt node what the others had at the same moment, as replication would have done had all writes stopped then. Tables that are whole on it take
/// the transactions beyond its vector. The others are united row by row. Long work is a sequence of steps, between which the caller may pause.
/// </summary>
internal sealed class ReplicaUnion(Replica main, DatabasePlan plan)
{
    /// <summary>A log is searched so much further back than is needed at once.</summary>
    private const double SearchedMs = 600_000;

    private readonly HashSet<TableName> _byRows = [.. plan.Shared];
    private readonly ReplicationPositions _begun = main.Engine.Positions;
    private readonly Dictionary<NodeName, double> _through = new(main.Engine.Positions.Through);
    private readonly Dictionary<NodeName, (double From, HashSet<(double, TableName, ulong)> Changes)> _logged = [];
    private readonly double _settledTo = plan.Sources.Max(source => source.Chain.Before?.Databases.GetValueOrDefault(plan.Name.Value)?.SettledTo ?? 0);

    /// <summary>For each table, how many records had values that no source holds.</summary>
    public Dictionary<TableName, long> Lost { get; } = [];

    /// <summary>For each table, how many records lie on originals alone.</summary>
    public Dictionary<TableName, long> Referred { get; } = [];

    /// <summary>Whether the base of a source has nothing new, so that its segments are enough.</summary>
    public bool HasBaseOf(RestoreSource source) => _byRows.Count == 0 && plan.Sources[0].State.IsWhole && !source.State.HasOriginals
        && source.Base.Through.All(origin => !IsTakenFrom(source, new NodeName(origin.Key)) || origin.Value <= ThroughOf(new NodeName(origin.Key)))
        && source.Chain.Living(plan.Name.Value, plan.Moment)
            .All(table => main.Engine.Catalog.Find(table.Name) is { } own && own.Born >= table.Born && own.Ruled >= table.Ruled);

    /// <summary>Whether a copy has brought a source changes that are neither in its log nor here.</summary>
    public bool Lacks(RestoreSource source, ImmutableDictionary<NodeName, double> copied) =>
        copied.Any(origin => IsTakenFrom(source, origin.Key) && origin.Value > ThroughOf(origin.Key));

    public IEnumerable<int> Begin() => plan.Shared.SelectMany(table => main.Rewrite(table, old => BucketRules.ToUnite(old.Row!, _settledTo)));

    /// <summary>Applies a transaction of another node's log, unless it is here.</summary>
    public void Take(RestoreSource source, LoggedTransaction entry, Replica? blobs = null)
    {
        var (version, origin) = entry.Stamp;
        var isOrdered = !double.IsNaN(entry.Previous);
        if (!IsTakenFrom(source, origin) || version <= (isOrdered ? ThroughOf(origin) : _begun.Floor.GetValueOrDefault(origin))) return;
        var known = !isOrdered || version <= _begun.Seen.GetValueOrDefault(origin) ? LoggedOf(entry.Stamp) : _logged.GetValueOrDefault(origin).Changes;
        var local = source.Chain.Tables[plan.Name.Value].Where(table => table.Definition.Replicate == false).Select(table => table.Definition.Name).ToList();
        // The row that superseded a commit on the other node may not be here.
        var committed = entry.Changes.Select(logged => logged.IsSupersededCommitOf(entry.Stamp) ? new LoggedChange(logged.Change, IsStub: false) : logged);
        ImmutableArray<LoggedChange> changes =
        [
            .. committed.Where(logged => logged.IsTaken && !_byRows.Contains(logged.Change.Table) && !local.Contains(logged.Change.Table)
                && (logged.IsMessage ? isOrdered : known?.Add(NameOf(version, logged.Change)) != false)),
        ];
        if (isOrdered) _through[origin] = version;
        else if (changes.IsEmpty) return;
        if (blobs is not null) main.TakeBlobs(blobs, changes.Select(logged => logged.Change.Value));
        main.Add(new CommitRequest.Replay(entry with { Changes = changes }, plan.Shared) { Bytes = entry.Bytes }, changes.Length + 1);
    }

    public IEnumerable<int> Take(RestoreSource source, Replica other)
    {
        var theirs = other.Engine.Positions;
        var living = other.Engine.StoredTables.Where(table => table.DroppedAt is null).ToLookup(table => table.Definition.IsOfSql);

        // A table that reuses a name must wait for the rename, or it would replace the renamed table.
        var isEarly = living[false].ToLookup(table => other.Engine.Catalog.NameFreedAt(table.Definition)
            > main.Engine.Catalog.Schema.Versions.GetValueOrDefault(TableDeclaration.RowKeyOf(table.Definition.Name.Value)));
        var tables = isEarly[false].ToList().FindAll(Admit).ConvertAll(table => table.Definition.Name);
        var hasGap = !plan.Sources[0].State.IsWhole || Lacks(source, theirs.Floor);

        // No version is above its position, so what is new in the order of its origin lies behind this one.
        var after = source.State.HasOriginals ? _begun.SettledTo - SearchedMs : theirs.Through.Where(origin => origin.Value > ThroughOf(origin.Key))
            .Select(origin => ThroughOf(origin.Key)).Append(theirs.Head).Min();
        foreach (var entry in LogReplay.Entries(other.Engine, after))
        {
            Take(source, entry, other);
            yield return entry.Changes.Length;
        }

        // The declarations are united first, since they say which of the other node's tables are those here.
        var declared = living[true].Select(table => table.Definition).OrderBy(table => table.Name != HiddenTables.Schema)
            .Where(table => table.Declaration is null || main.Engine.Catalog.FindRows(table.Name)?.Began == table.Began).Select(table => table.Name);
        var deferred = isEarly[true].Where(Admit).Select(table => table.Definition.Name);
        foreach (var table in declared.Concat(tables).Concat(deferred).Where(table => hasGap || _byRows.Contains(table)))
            foreach (var portion in other.Rows(table))
            {
                main.TakeBlobs(other, portion.Select(image => image.Row!.Value));
                var rows = portion.ConvertAll(image => image with { Row = BucketRules.ToUnite(image.Row!, _settledTo) });
                main.Add(new CommitRequest.PutRows(rows) { United = new HashSet<TableName> { table } });
                yield return portion.Count;
            }

        main.Add(new CommitRequest.PutRows([]) { Copied = theirs.Through });
    }

    /// <summary>Makes whole tables of the united shares.</summary>
    public IEnumerable<int> Finish()
    {
        foreach (var table in main.Engine.Catalog.Tables.Values)
        {
            if (!table.IsOfSql && BucketRules.IsDropped(table, plan)) main.Edit(new SchemaEdit.DropTable(table.Name));
            else if (plan.Shared.Contains(table.Name)) main.Edit(new SchemaEdit.Route(table.Name, null));
        }

        foreach (var request in BucketRules.Unmarking(main.Engine.Catalog)) main.Add(request);
        return plan.Shared.SelectMany(table => main.Rewrite(table, Whole));
    }

    private static (double, TableName, ulong) NameOf(double version, in Change change) => (version, change.Table, StableHash.Of(change.Key.Span));

    private Row? Whole(RowImage image)
    {
        var row = image.Row!;
        if (PartialRow.IsWhole(row.Value)) return Counter.Settle(row.IsPassing ? row with { IsPassing = false } : row, double.PositiveInfinity);
        var counts = Referral.Is(row.Value) ? Referred : Lost;
        if (row.IsSeen(plan.Moment)) counts[image.Table] = counts.GetValueOrDefault(image.Table) + 1;
        return null;
    }

    private double ThroughOf(NodeName origin) => _through.GetValueOrDefault(origin);

    /// <summary>Only the log of its origin is sure to have all of a transaction.</summary>
    private bool IsTakenFrom(RestoreSource source, NodeName origin) => origin.Value == source.Chain.Node
        || !plan.Sources.Exists(other => other.Chain.Node == origin.Value && other.Chain.Head.Mark >= plan.Moment);

    /// <summary>The vector does not show changes that came out of order, and an addition must not count twice.</summary>
    private HashSet<(double, TableName, ulong)> LoggedOf(Stamp stamp)
    {
        if (_logged.TryGetValue(stamp.Origin, out var known) && known.From < stamp.Version) return known.Changes;
        var changes = LogReplay.Entries(main.Engine, stamp.Version - SearchedMs).Where(entry => entry.Stamp.Origin == stamp.Origin)
            .SelectMany(entry => entry.Changes.Where(logged => logged.IsApplied).Select(logged => NameOf(entry.Stamp.Version, logged.Change))).ToHashSet();
        _logged[stamp.Origin] = (stamp.Version - SearchedMs, changes);
        return changes;
    }

    /// <summary>Takes over what another node knows of a table. False: its rows are its own, or those of an earlier table of that name.</summary>
    private bool Admit(StoredTable table)
    {
        var theirs = table.Definition;
        if (main.Engine.Catalog.Find(theirs.Name) is not { } own || theirs.Began > own.Born)
        {
            main.Add(new CommitRequest.PutTable(table));
            _byRows.Add(theirs.Name);
            return true;
        }

        if (own.Began > theirs.Born || theirs.Replicate == false || own.Replicate == false) return false;
        var spec = TableSpec.Of(theirs) with { Attributes = theirs.Attributes, Born = theirs.Born, Began = own.Began, Ruled = theirs.Ruled };
        main.Edit(new SchemaEdit.EnsureTable(spec with { AgreedSince = theirs.AgreedSince, DroppedUpTo = theirs.DroppedUpTo }, Declared: false));
        return true;
    }
}
