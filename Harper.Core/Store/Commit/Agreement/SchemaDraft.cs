using System.Collections.Immutable;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Judges at the leader the declarations that lead a transaction, and applies them, so that its rows are judged under the new schema.</summary>
internal sealed class SchemaDraft(CommitGroup group, Stamp stamp)
{
    private double _validationTime;

    /// <summary>The session's clock is ahead, and it may have skipped rows that have not expired here yet.</summary>
    private TableDefinition? _expiring;

    public Stamp Stamp => stamp;

    /// <summary>The tables that it has declared, each as it was before; null: there was none of that name.</summary>
    public List<(TableDefinition? Before, TableState Table)> Changed { get; } = [];

    /// <summary>For each of these tables, the constraints that its stored rows are known to satisfy; null: none.</summary>
    public Dictionary<TableName, TableDeclaration?> Satisfied { get; } = [];

    /// <summary>The foreign keys that the stored rows are known to satisfy.</summary>
    public HashSet<(string Table, string Constraint)> ValidKeys { get; } = [];

    /// <param name="request">Gets the declarations as they are stored.</param>
    public CommitResult.Rejected? Apply(ref CommitRequest.Local request)
    {
        var proposed = SchemaRow.Leading(request.Writes).ToList();
        foreach (var (row, write) in proposed.Zip(request.Writes))
            if ((write.Mode == WriteMode.Check ? RefuseChanged(new TableName(row.Table!), row.Seen) : Refuse(row)) is { } refusal) return refusal;

        _validationTime = proposed[0].ValidationTime;
        group.Scans = SchemaScans.For(group, request, stamp, mayPause: _validationTime > 0);
        var before = proposed.Select(row => row.Declaration is TableDeclaration ? new TableName(row.Table!) : default(TableName?)).OfType<TableName>()
            .Select(name => (Name: name, group.State.Tables.GetValueOrDefault(name)?.Definition)).ToList();
        var writes = request.Writes.Select((write, index) =>
            index < proposed.Count && write.Mode == WriteMode.Put ? Stored(proposed[index], write.Key).ToWrite() : write).ToImmutableArray();
        request = request with { Writes = writes };
        var earlier = group.State.Schema;
        var stored = proposed.Where((_, index) => writes[index].Mode == WriteMode.Put);
        var next = stored.Aggregate(earlier, (schema, row) => schema.Replace(row.Key, row.Declaration));
        if (RefuseMixedReferences(next, stored) is { } mixed) return mixed;
        foreach (var row in proposed)
            if (row.Declaration is TableDeclaration declared) Satisfied[new TableName(row.Table!)] = SatisfiedBy(declared, row.ValidatedAt, next);
        foreach (var key in ForeignKeyLink.Around(next, before.Select(table => table.Name.Value)))
            if (key.IsEnforcedIn(earlier) || IsStillValid(key, proposed[0].ValidatedKeys)) ValidKeys.Add(key.Name);
        if (_expiring is not null) return ConstrainedWrites.RefusalOf(IndexNotReady.Validating(_expiring));
        var declarations = writes.Take(proposed.Count).Where(write => write.Mode == WriteMode.Put);
        SchemaFollowing.Precede(group, declarations.Select(write => new Change(write.Table, write.Key, ChangeKind.Put, write.Value)), stamp);
        if (group.State.Schema.DanglingSince(earlier).FirstOrDefault() is { } missing)
            return Overtaken($"What the transaction relies on, {missing},");
        Changed.AddRange(before.Select(table => (table.Definition, group.State.Tables[table.Name])));
        foreach (var (_, table) in Changed) DeclaredIndexing.BuildAhead(group, table);
        return null;
    }

    private static CommitResult.Rejected Overtaken(string what) => new(CommitRejection.ConditionFailed, $"{what} {WriteCondition.StaleRead}");

    /// <summary>A transaction converts related tables one by one, so only its commit can tell that one is left out.</summary>
    private static CommitResult.Rejected? RefuseMixedReferences(DatabaseSchema schema, IEnumerable<SchemaRow> rows)
    {
        foreach (var row in rows)
        {
            if (row.Declaration is not TableDeclaration { StagedAs: null } table) continue;
            if (schema.RelatedOfOtherConsistency(table).FirstOrDefault() is not { } other) continue;
            var message = $"a foreign key joins \"{table.Name}\" and \"{other.Name}\", which would have different consistency: "
                + "convert both in one transaction";
            return new(CommitRejection.InvalidSchema, message) { State = "0A000" };
        }

        return null;
    }

    private CommitResult.Rejected? Refuse(SchemaRow row)
    {
        var name = new TableName(row.Table ?? "");
        if (HiddenTables.Has(name) && row.Declaration is null) return null;
        if (group.State.Schema.Versions.GetValueOrDefault(row.Key) != row.Seen) return Overtaken($"The declaration of {row.Key.Replace('/', ' ')}");
        if (group.State.Name.IsSystem || group.State.Name == DatabaseName.Access)
            return new(CommitRejection.InvalidSchema, $"The schema of '{group.State.Name}' belongs to the node");

        // Rows with a later version than a drop or truncation count for the next table of that name.
        if (row.Received?.Newest - stamp.Version is > 0 and var aheadMs)
        {
            return new(CommitRejection.Overloaded, $"Table '{name}' was not dropped or truncated, because this node has writes from a clock that is "
                + $"{aheadMs:0} ms ahead, which could survive: correct the clock, and retry after that time");
        }

        if (row.Declaration is not TableDeclaration table) return null;
        if (table.Name.AsSpan().ContainsAny('/', '`'))
            return new(CommitRejection.InvalidSchema, $"'{table.Name}' cannot name a table: leave out slashes and backticks");
        if (group.State.Tables.GetValueOrDefault(name) is { Definition.Declaration: null })
            return new(CommitRejection.TableExists, $"Table '{name}' already exists in database '{group.State.Name}'");
        var gone = group.State.Tables.GetValueOrDefault(name)?.Definition.Attributes.Select(attribute => attribute.Name)
            .Where(column => column != TableDeclaration.HiddenKey && table.Find(column) is null);
        if (RenameEdits.RefuseFiltered(group, name, gone ?? []) is { } filtered) return filtered;
        if (table.Life is not { Began: 0, Stage: { } stage }) return null;

        // The session has found the table without rows or tombstones, under its lock.
        if (HiddenTables.HoldsIntents(new TableName(stage)) && Find(stage) is not null) return null;

        // The rows of the stage keep their stamps, so all that was written under the table's name must be older than the stage.
        return group.State.Tables.GetValueOrDefault(new TableName(stage)) is { } staged
            ? RefuseChanged(name, Math.BitDecrement(staged.Definition.Began))
            : Overtaken($"What was gathered for table '{name}'");
    }

    private CommitResult.Rejected? RefuseChanged(TableName name, double since)
    {
        if ((group.State.Tables.GetValueOrDefault(name) ?? group.State.Dropped.GetValueOrDefault(name)) is not { } table) return null;
        var written = group.Touched.Where(row => row.Table == table && row.Changed).Select(row => row.Current?.Latest.Version ?? 0);
        return written.Concat([table.DecidedTo, table.Definition.Began, table.Definition.DroppedUpTo]).Max() > since ? Overtaken($"Table '{name}'") : null;
    }

    /// <summary>Decides how much of a session's validation still holds, so that the writer need not scan the table (ADR 43).</summary>
    private TableDeclaration? SatisfiedBy(TableDeclaration table, double validatedAt, DatabaseSchema next)
    {
        if (table.Life is { Began: 0, Stage: { } stage })
        {
            // Constraints are compared by their texts, which a rename has changed.
            return table.Life.Former.IsEmpty && Find(stage)?.Definition.Declaration is { } staged ? staged with { ForeignKeys = [] } : null;
        }

        if (Find(table.Life.Table)?.Definition.Declaration is not { } before || before.Life.Identity != table.Life.Identity) return null;
        if (validatedAt <= 0) return before;
        var read = ConstraintValidation.NewForeignKeys(before, table)
            .Select(key => next.Table(key.Table)?.Life.Table ?? key.Table).Append(table.Life.Table).ToList();
        if (!read.TrueForAll(name => HasLastingRows(name, validatedAt))) return before;
        return read.TrueForAll(name => RefuseChanged(new TableName(name), validatedAt) is null) ? table : before.AsValidated();
    }

    private bool IsStillValid(ForeignKeyLink key, IReadOnlyDictionary<string, double>? validated)
    {
        if (!key.HasStoredRows || validated is null || !validated.TryGetValue(key.Signature, out var version)) return false;
        return version == ForeignKeyLink.Preserved || (IsUnchanged(key.Child.Life.StoredIn!) && IsUnchanged(key.Parent.Life.StoredIn!));

        bool IsUnchanged(string name) => HasLastingRows(name, version) && RefuseChanged(new TableName(name), version) is null;
    }

    private TableState? Find(string name) => group.State.Tables.GetValueOrDefault(new TableName(name));

    /// <summary>Whether the session has read the table that has this name now. Only the leader's clock says which of its rows have expired.</summary>
    private bool HasLastingRows(string name, double validatedAt)
    {
        if (Find(name) is not { Definition.Declaration.Life: var life } table) return false;
        if (_validationTime > group.Now && Eviction.IsDue(group.State.Store, table, _validationTime + Eviction.GraceMs(table)))
            _expiring = table.Definition;
        return Math.Max(table.Definition.Began, life.SwappedAt) <= validatedAt;
    }

    private SchemaRow Stored(SchemaRow row, RecordKey key)
    {
        var earlier = group.State.Tables.TryGetValue(HiddenTables.Schema, out var rows) ? group.Find(rows, key).Current : null;
        row = row with { ValidatedAt = 0, ValidatedKeys = null, ValidationTime = 0 };
        if (row.EndsEventualTable(group.State.Schema))
        {
            // A session of an earlier release does not say what it has received.
            var received = row.Received ?? ReceivedVersions.Of(group.Positions);
            row = row with { Received = received.OfTableFrom(((TableDeclaration)group.State.Schema.Declared[row.Key]!).Life.Began) };
        }
        else if (earlier is { Alive: true })
        {
            row = row with { Received = SchemaRow.ReceivedIn(earlier.Value) };
        }

        var namesakes = SchemaRow.Namesakes(row.Key).ToList();
        row = earlier is { Alive: true } ? row with { Seen = 0, Line = SchemaRow.LineOf(earlier.Value), IsFirst = SchemaRow.IsFirstIn(earlier.Value) }
            : row with { Seen = 0, Line = stamp.Version, IsFirst = namesakes is not [] && !namesakes.Exists(group.State.Schema.Versions.ContainsKey) };
        if (row.Declaration is not TableDeclaration { Life: var life } table) return row;
        if (life.IsRenamePending is not null) life = life.RenamedTo(table.Name, stamp.Version);
        if (life.Began == 0) life = life with { ReplacedAt = ReplacedAt(table) };
        life = life.Began > 0 ? life : life.Stage is { } stage
            ? life with { Began = group.State.Tables[new TableName(stage)].Definition.Began, SwappedAt = stamp.Version }
            : life with { Began = stamp.Version };
        return row with { Declaration = table with { Life = life with { Line = row.Line } } };
    }

    /// <inheritdoc cref="TableLife.ReplacedAt"/>
    private double? ReplacedAt(TableDeclaration successor)
    {
        var (schema, name) = (group.State.Schema, new TableName(successor.Name));
        if (successor is not { StagedAs: null, Placement.IsByCluster: false } || !schema.Versions.ContainsKey(successor.RowKey)) return null;
        var predecessor = (Find(successor.Name) ?? group.State.Dropped.GetValueOrDefault(name))?.Definition;
        if (!successor.Placement.HasLocalConstraints && predecessor?.HasLocalConstraints != true) return null;

        // Only a truncation ends an eventually consistent table without a fence, and late writes outlast it.
        var isFenced = schema.Fences.Exists(fence => fence.Name == successor.Name);
        return !isFenced && schema.Table(successor.Name) is { Placement.IsByCluster: false } truncated ? truncated.Life.ReplacedAt : stamp.Version;
    }
}
