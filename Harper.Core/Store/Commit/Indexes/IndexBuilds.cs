using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>Advances, stores and ends the index builds that outlast the commit which began them (ADR 43).</summary>
internal static class IndexBuilds
{
    /// <summary>Runs one slice. The builds take turns, so that neither a large nor a failing one holds up the others.</summary>
    public static CommitResult Advance(CommitGroup group)
    {
        var state = group.State;
        var (table, build) = state.Tables.Values
            .Where(one => !one.Builds.IsEmpty && !group.ChangedTables.Contains(one))
            .SelectMany(one => one.Builds, (one, its) => (Table: one, Build: its))
            .OrderBy(one => one.Build.LastSlice)
            .FirstOrDefault();
        if (build is null) return new CommitResult.Maintained(0);
        if (build.LastSlice == 0) Start(group, table, build);
        build.LastSlice = state.Commits + 1;
        if (!build.IsComplete) IndexBuilding.FillSlice(state, table, build);
        if (build.IsComplete) group.ChangedTables.Add(table);
        else Write(group.Batch, table);
        return new CommitResult.Maintained(1);
    }

    /// <summary>Ends the builds of a changed table that are complete or whose index was dropped, and stores the others.</summary>
    public static void Seal(CommitGroup group, TableState table)
    {
        if (table.Builds.IsEmpty) return;
        var running = table.Builds.RemoveAll(build => table.IsDropped || build.IsComplete || build.IndexIn(table.Definition) is null);
        group.SchemaChanged |= running.Length < table.Builds.Length;
        table.Builds = running;
        foreach (var build in running.Where(build => !build.IsCommitted)) Start(group, table, build);
        Write(group.Batch, table);
    }

    /// <summary>Removes the index of an attribute, which only a running build allows.</summary>
    public static void Cancel(CommitGroup group, TableState table, AttributeDefinition attribute)
    {
        (group.Unindexed ??= []).Add((table, attribute.Id));
        TableChanges.ReplaceAttribute(group, table, attribute, attribute with { Indexed = false });
    }

    /// <summary>A damaged entry does not say which indexes are incomplete, so all of the table are backfilled again.</summary>
    public static void Load(DatabaseState state, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        if (state.ById.GetValueOrDefault(MetaKeys.First(key)) is not { IsDropped: false } table) return;
        List<IndexBuild> builds = [];
        if (MetaKeys.TryOpen(key, stored, out var value))
        {
            for (var from = new ByteParser(value); from.Left > 0;)
                builds.Add(new IndexBuild((int)from.Number(), from.Byte() != 0) { RowsDone = from.Number(), NextKey = from.Bytes(from.Count()).ToArray() });
        }
        else
        {
            builds.AddRange(table.Definition.Attributes.Where(one => !one.IsPrimaryKey).Select(one => new IndexBuild(one.Id, isDeclared: false)));
            builds.AddRange(table.Definition.Indexes.Select(one => new IndexBuild(one.Id, isDeclared: true)));
        }

        foreach (var build in builds) build.IsCommitted = true;
        table.Builds = [.. builds.Where(build => build.IndexIn(table.Definition) is not null)];
    }

    private static void Start(CommitGroup group, TableState table, IndexBuild build)
    {
        (build.IsCommitted, build.LastSlice) = (true, group.State.Commits + 1);
        if (table.Definition.Attributes.FirstOrDefault(build.IsOf) is { } attribute) table.Surveying.Restart(group, attribute);
    }

    private static void Write(IStoreBatch batch, TableState table)
    {
        var (key, value) = (new ByteBuilder(16), new ByteBuilder(64));
        MetaKeys.Write(key, MetaKind.IndexBuilds, table.Id);
        foreach (var build in table.Builds)
        {
            // The key of a strict table's row must not stay behind when the row leaves, so such a build starts over after a restart.
            var (rows, next) = table.Definition.Allows(TableFeature.LeavingPlaces) ? (build.RowsDone, build.NextKey) : (0, []);
            value.Number(build.Id).Byte(build.IsDeclared ? (byte)1 : (byte)0).Number(rows).Number(next.Length).Bytes(next);
        }

        if (table.Builds.IsEmpty) batch.Delete(Family.Meta, key.Written);
        else MetaKeys.Put(batch, key.Written, value);
    }

    /// <summary>Asks the writer for the next slice of some index build.</summary>
    internal sealed record Slice : CommitRequest;
}
