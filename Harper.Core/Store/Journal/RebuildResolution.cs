using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Journal;

/// <summary>The requests by which a database is rebuilt from a bucket. They judge nothing, because a node has accepted all of it before.</summary>
internal static class RebuildResolution
{
    public static CommitResult Resolve(CommitGroup group, CommitRequest.Replay request)
    {
        var entry = request.Entry;
        group.Now = entry.Position;
        SchemaFollowing.Precede(group, entry.Changes.Where(IsDue).Select(logged => logged.Change), entry.Stamp);
        var changes = entry.Changes.RemoveAll(logged =>
            !group.State.Tables.ContainsKey(logged.Change.Table) && !group.State.Dropped.ContainsKey(logged.Change.Table));
        foreach (ref readonly var logged in changes.AsSpan())
        {
            group.HasMessages |= logged.Change.Kind == ChangeKind.Message;
            if (logged.IsMessage) group.Properties.Add(logged.Change, entry.Stamp);
            if (IsDue(logged)) Apply(group, logged.Change, entry.Stamp, request.Shared);
        }

        group.Log(entry.Stamp, entry.Previous, entry.User, changes);
        if (double.IsNaN(entry.Previous)) RemoteResolution.Saw(group, entry.Stamp);
        else RemoteResolution.AdvanceThrough(group, entry.Stamp, null);
        return new CommitResult.Applied(true);

        bool IsDue(TransactionLog.LoggedChange logged) => logged.IsApplied
            && !(request.AppliedUpToTable > 0 && group.State.FindRows(logged.Change.Table, entry.Stamp.Version)?.Id <= request.AppliedUpToTable);
    }

    public static CommitResult Resolve(CommitGroup group, CommitRequest.PutRows request)
    {
        TableRenames.Apply(
            group,
            from image in request.Rows
            where image.Table == HiddenTables.Schema && image.Row is { Alive: true }
            select new CopiedChange(new Change(image.Table, image.Key, ChangeKind.Put, image.Row!.Value), image.Row.Base));
        foreach (var (name, key, image) in request.Rows)
        {
            if ((HiddenTables.Has(name) ? TableChanges.FindOrMake(group, name) : group.State.FindRows(name)) is not { } table) continue;
            var row = group.Find(table, key);
            var next = request.United?.Contains(name) == true ? RowUnion.Of(row.Current, image, table.Expiry) : image;
            if (ReferenceEquals(next, row.Current)) continue;
            if (next is not null) HandOverResolution.Learn(group, table, key, next);
            group.Replace(row, next);
            group.Head = Math.Max(group.Head, next?.Latest.Version ?? 0);
        }

        var positions = group.Positions;
        var raised = request.Copied.Where(origin => origin.Value > positions.Through.GetValueOrDefault(origin.Key)).ToList();
        group.Positions = positions with { Through = positions.Through.SetItems(raised), Floor = positions.Floor.SetItems(raised) };
        return new CommitResult.Applied(true);
    }

    public static CommitResult Resolve(CommitGroup group, CommitRequest.PutTable request)
    {
        var definition = request.Table.Definition;
        if (group.State.Tables.TryGetValue(definition.Name, out var former)) TableChanges.Drop(group, former);
        var table = TableChanges.Create(group, TableSpec.Of(definition), request.Table.Declared);
        TableChanges.Become(group, table, request.Table with { Definition = definition with { Id = table.Id } });
        return new CommitResult.Applied(true);
    }

    public static CommitResult Resolve(CommitGroup group, CommitRequest.BeginLife request)
    {
        var old = group.Positions;
        group.Head = old.Through.Values.Append(group.Head).Max();
        group.Positions = new ReplicationPositions
        {
            Incarnation = group.State.NewGuid(),
            Head = old.Head,
            HasHistory = true,
            Through = old.Through,
            Seen = request.Joins ? old.Seen : [],
            Floor = request.Joins ? old.Floor : old.Through,
            SettledTo = old.SettledTo,
            WatermarksAfter = old.WatermarksAfter,
            Settled = old.Settled,
            SeededAt = request.Joins ? group.Head : null,
        };
        if (request.Joins && !group.State.Name.IsSystem) group.Positions = ReplicaTransitions.Mark(group.Positions, MissingCause.Behind);
        group.MustSync = true;
        return new CommitResult.Applied(true);
    }

    private static void Apply(CommitGroup group, in Change change, Stamp stamp, IReadOnlySet<TableName> shared)
    {
        if (group.State.FindRows(change.Table, stamp.Version) is not { } table) return;
        ImmutableArray<string>.Builder? added = null;
        DynamicAttributes.Add(group, table, change, ref added);
        var row = group.Find(table, change.Key);
        if (!shared.Contains(change.Table) || (row.Current is { } current && Referral.Is(current.Value))) group.Apply(row, change, stamp);
        else if (RowMerge.Apply(row.Current, change, stamp, table.Expiry, keepsAdds: true) is { Changed: true } merged) group.Replace(row, merged.Row);
    }
}
