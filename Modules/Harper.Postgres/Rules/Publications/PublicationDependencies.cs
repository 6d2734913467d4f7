using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Keeps publications valid when DDL changes their tables.</summary>
internal static class PublicationDependencies
{
    /// <summary>Runs after the edits of every statement.</summary>
    public static void Apply(SchemaDraft draft, PgDefinition statement, Func<Version, bool> clusterRuns)
    {
        if (statement is PgDefinition.Alter alter) SetReplicaIdentity(draft, alter);
        if (draft.Schema.Publications.IsEmpty) return;
        if (draft.Before.Publications.IsEmpty && !clusterRuns(ClusterVersion.V050))
            throw PgError.NotServed("a publication while a member may run a release before 0.5.0", "upgrade and connect all nodes");
        foreach (var publication in draft.Schema.Publications)
        {
            var followed = Follow(draft, publication);
            foreach (var (table, columns) in followed.Tables) Check(followed, draft.Table(table), columns);
            RefuseShardedMembers(draft, followed);
            if (draft.Schema.Database.IsDropped) draft.Schema = draft.Schema.Without(publication);
            else if (followed != publication) draft.Put(followed);
        }

        foreach (var table in draft.Schema.Tables.Where(table => !table.Placement.HasAllRowsOnEachNode && draft.Before.Table(table.Name) is null))
        {
            if (draft.Schema.Publications.Any(one => one.Selects(table.Name, draft.Schema))) PublicationEdits.WarnOfOmission(draft, table.Name);
        }
    }

    /// <summary>PostgreSQL sends the changes that precede the statement. Here the publications at the commit decide, so they would be lost.</summary>
    public static void RefuseUnpublishedChanges(SchemaDraft draft, HashSet<string> written)
    {
        var committed = draft.Before.Stored ?? draft.Before;
        foreach (var publication in draft.Schema.Publications)
        {
            // A stream of a new name fails at earlier changes anyway. One that was dropped and created again continues.
            if (committed.Publication(publication.ShortName) is not { } stored) continue;
            var earlier = draft.Before.Publication(publication.ShortName) ?? stored;
            var stopsTruncate = earlier.Operations.HasFlag(PublishedOperations.Truncate) && !publication.Operations.HasFlag(PublishedOperations.Truncate);
            foreach (var table in draft.Schema.Tables)
            {
                if (draft.Before.Table(draft.OldNameOf(table.Name)) is not { } before || !earlier.Includes(before, draft.Before)) continue;
                var isTruncated = before.Life is { Began: 0, IsRewrite: null } && committed.Table(before.Name) is not null;
                var losesChanges = publication.Includes(table, draft.Schema) ? isTruncated && stopsTruncate : isTruncated || written.Contains(before.Name);
                if (!losesChanges) continue;
                throw PgError.NotServed(
                    $"removing this transaction's changes to \"{before.Name}\" from publication \"{publication.ShortName}\"",
                    "subscribers would miss them, so commit first");
            }
        }
    }

    public static OperationError Sharded(string table) => PgError.Of(PgError.NotServedState, Exclusions.WordsOf(TableFeature.Publication, table));

    /// <summary>The tables and schemas that the statement adds to a publication, which must keep their names until it commits.</summary>
    public static IEnumerable<string> NewMembers(SchemaDraft draft) =>
        from publication in draft.Schema.Publications
        let before = draft.Before.Publication(publication.ShortName)
        where before != publication
        from name in publication.Tables.Keys.Except(before?.Tables.Keys ?? []).Concat(publication.Schemas.Remove(""))
        select name;

    /// <summary>Marks the rewrites that subscribers repeat with their own DDL. Any other must be sent whole.</summary>
    public static void MarkRewrites(SchemaDraft draft, RowConsequences rows)
    {
        foreach (var change in rows.Rewritten.Where(change => draft.Schema.Publishes(change.After)))
        {
            var (before, table) = (change.Before!, draft.Table(change.After.Name));
            if (before.Life is { Began: 0, IsRewrite: null }) continue;

            // The node of a slot may swap the table in before it has received all of the rewritten rows.
            if (!before.Placement.IsByCluster) CheckReload(draft, table, "while it is eventually consistent", "remove it from its publications first");
            else if (rows.Folded.Contains(new TableName(before.Name))) CheckReload(draft, table, "after a write in the same transaction", "commit first");
            else draft.Put(table with { Life = table.Life with { IsRewrite = true } });
        }
    }

    /// <summary>A subscriber cannot truncate a table that a foreign key references.</summary>
    private static void CheckReload(SchemaDraft draft, TableDeclaration table, string cause, string remedy)
    {
        var isReferenced = draft.Schema.ChildrenOf(table.Name).Any(child => child.Name != table.Name);
        var reason = isReferenced ? "a foreign key references it" : "a publication omits truncate";
        if (isReferenced || draft.Schema.Publications.Any(one => one.Includes(table, draft.Schema) && one.Operations != PublishedOperations.All))
            throw PgError.NotServed($"rewriting the published table \"{table.Name}\" {cause}", $"{reason}, so {remedy}");
        draft.Notices.Add(("00000", $"subscribers will receive \"{table.Name}\" again in full, because it is rewritten {cause}"));
    }

    private static void SetReplicaIdentity(SchemaDraft draft, PgDefinition.Alter alter)
    {
        foreach (var step in alter.Steps)
        {
            if (step is PgAlteration.Ignored { HasFullIdentity: { } isFull } && draft.Schema.Table(draft.NameOf(alter.Name)) is { } table)
                draft.Put(table with { HasFullIdentity = isFull ? true : null });
        }
    }

    private static PublicationDeclaration Follow(SchemaDraft draft, PublicationDeclaration publication)
    {
        var tables = publication.Tables;
        foreach (var (name, old) in draft.OldNames)
            if (publication.Tables.TryGetValue(old, out var columns)) tables = tables.Remove(old).SetItem(name, columns);
        return publication with
        {
            Tables = tables.RemoveRange(tables.Keys.Where(name => draft.Schema.Table(name) is null)),
            Schemas = publication.Schemas.RemoveAll(prefix => prefix is not "" && draft.Schema.InnerSchema(prefix) is null),
        };
    }

    /// <summary>Refuses to add a table that an operation or a write has sharded, which its declaration does not show.</summary>
    private static void RefuseShardedMembers(SchemaDraft draft, PublicationDeclaration publication)
    {
        var before = draft.Before.Publication(publication.ShortName);
        foreach (var stored in draft.Stored.Tables.Values.Where(one => !one.Allows(TableFeature.Publication)))
        {
            if (draft.Schema.Table(stored.Name.Value) is not { } table || !publication.Includes(table, draft.Schema)) continue;
            if (before?.Selects(table.Name, draft.Before) != true) throw Sharded(table.Name);
        }
    }

    private static void Check(PublicationDeclaration publication, TableDeclaration table, ImmutableArray<int> columns)
    {
        if (!PublicationDeclaration.CanInclude(table)) throw Sharded(table.Name);
        if (columns.IsEmpty) return;
        if (columns.Except(table.Columns.Select(column => column.Number)).Any())
            throw PgError.Of("2BP01", $"cannot drop a column of \"{table.Name}\" that is in the column list of publication \"{publication.ShortName}\"");
        if (PublishedTable.IdentityOf(table).Any(column => !columns.Contains(column.Number)))
            throw PgError.Of("42P10", $"the column list of publication \"{publication.ShortName}\" must cover the replica identity of \"{table.Name}\"");
    }
}
