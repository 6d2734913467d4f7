using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Defers a table that a peer announces until this node has the declaration that freed its name. Announcements travel outside the log, so the table
/// would otherwise replace one that is about to be renamed (ADR 43). Nothing is stored, because every connection repeats its announcements.
/// </summary>
internal static class DeferredTables
{
    /// <returns>True: the announcement must not be applied now.</returns>
    public static bool Defer(CommitGroup group, TableSpec announced)
    {
        var waiting = Find(group.State, announced.Name);
        if (!IsEarly(group.State, announced) || waiting?.NameFreedAt > announced.NameFreedAt) return waiting is not null;
        Set(group, group.State.DeferredTables.SetItem(announced.Name, announced));
        return true;
    }

    /// <summary>Creates the deferred table of a name whose declaration has just changed, if it was waiting for that.</summary>
    public static void Resume(CommitGroup group, TableName name)
    {
        if (!group.State.DeferredTables.TryGetValue(name, out var spec) || IsEarly(group.State, spec)) return;
        Set(group, group.State.DeferredTables.Remove(name));
        SchemaResolution.Resolve(group, new CommitRequest.Schema([new SchemaEdit.EnsureTable(spec, Declared: false)]));
    }

    /// <summary>Whether a change was written to a table that is still deferred here.</summary>
    public static bool Owns(DatabaseState state, TableName name, double version) => version > Find(state, name)?.NameFreedAt;

    /// <summary>The sender's log has the declaration before such rows, so they are early only if another stream brings it. They are then sent again.</summary>
    public static CommitResult.Rejected? RefuseEarly(DatabaseState state, CommitRequest.Remote request)
    {
        if (state.DeferredTables.IsEmpty) return null;
        foreach (var change in request.Transaction.Changes)
        {
            if (Owns(state, change.Table, request.Transaction.Stamp.Version))
                return new(CommitRejection.Gap, $"the schema change that freed the name '{change.Table}' has not arrived yet");
        }

        return null;
    }

    /// <summary>The copy of an edge has no declarations, so its rows can be ahead of the Raft commit that has created their table again.</summary>
    public static CommitResult.Rejected? RefuseEarly(CommitGroup group, EdgeVector? edge, IEnumerable<CopiedChange> rows)
    {
        if (edge is null || AgreedOrigin.LatestIn(edge.Versions) <= AgreedOrigin.LatestIn(group.Positions.Through)) return null;
        foreach (var (change, stamp) in rows.Where(copied => !AgreedOrigin.Is(copied.Stamp.Origin)))
        {
            var isDropped = group.State.FindRows(change.Table) is null && group.State.Dropped.ContainsKey(change.Table);
            if (isDropped || Owns(group.State, change.Table, stamp.Version))
                return new(CommitRejection.Gap, $"the schema change that has created '{change.Table}' has not arrived yet");
        }

        return null;
    }

    private static TableSpec? Find(DatabaseState state, TableName name) =>
        !state.DeferredTables.IsEmpty && state.DeferredTables.TryGetValue(name, out var spec) && IsEarly(state, spec) ? spec : null;

    /// <summary>Dropping a database removes its declarations, so none from before that will arrive.</summary>
    private static bool IsEarly(DatabaseState state, TableSpec spec) =>
        spec.NameFreedAt > (state.Tables.GetValueOrDefault(HiddenTables.Schema)?.Definition.DroppedUpTo ?? 0)
        && spec.NameFreedAt > state.Schema.Versions.GetValueOrDefault(TableDeclaration.RowKeyOf(spec.Name.Value));

    private static void Set(CommitGroup group, ImmutableDictionary<TableName, TableSpec> tables)
    {
        var before = group.State.DeferredTables;
        group.State.DeferredTables = tables;
        group.OnUndo(() => group.State.DeferredTables = before);
    }
}
