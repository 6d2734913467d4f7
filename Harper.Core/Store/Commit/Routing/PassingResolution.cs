using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Routing;
using Harper.Core.Storage;

namespace Harper.Core.Commit;

/// <summary>
/// Ends passing rows. One that all its holders have goes without a tombstone. One from an earlier layout becomes an ordinary row, which the walk then places.
/// </summary>
internal static class PassingResolution
{
    /// <summary>Other requests wait meanwhile, so the caller asks again for the rest.</summary>
    private const int MostRows = 4096, MostBytes = 16 << 20;

    public static CommitResult Sweep(CommitGroup group, CommitRequest.SweepPassing request)
    {
        if (!group.State.Tables.TryGetValue(request.Table, out var table) || table.Definition.Routing is not { } routing) return new CommitResult.Swept(null);
        var delivered = request.Under?.Layout.Id == routing.Layout.Id && request.Under.Since == routing.Since ? request.Delivered : [];
        var (layout, held) = (routing.Layout, group.Held);
        var (seen, ended, last) = (0, 0, request.After);
        var lacking = new NodeName[layout.Nodes.Length];
        var lackingCount = 0;
        foreach (var (version, key) in PassingIndex.Read(() => group.State.Store.Cursor(Family.Index), table.Id, request.After))
        {
            if (version > request.UpTo) break;
            if (version > last && seen >= MostRows) return new CommitResult.Swept(last);
            if (ended >= MostRows || (ended > 0 && group.Held - held > MostBytes)) return new CommitResult.Swept(Math.BitDecrement(version));
            if (version > last) lackingCount = Lacking(layout, delivered, version, group.State.Self, lacking);
            (last, seen) = (version, seen + 1);
            var isOld = version <= routing.Since;
            if (!isOld && version > request.Kept.After && version <= request.Kept.UpTo) continue;
            if (!isOld && !layout.IsScattered && lackingCount > 0 && layout.HoldersOf(key).AsSpan().ContainsAny(lacking.AsSpan(0, lackingCount))) continue;
            var row = group.Find(table, key);
            if (row.Current is not { } current || PassingIndex.VersionOf(current) != version) continue;

            // The tombstone of a scattered table has no place, so it waits for every node that is owed anything.
            if (!isOld && layout.IsScattered && lackingCount > 0
                && (!current.HasValues || layout.HoldersOf(key, current).AsSpan().ContainsAny(lacking.AsSpan(0, lackingCount)))) continue;
            group.Replace(row, isOld ? current with { IsPassing = false } : null);
            ended++;
        }

        return new CommitResult.Swept(null);
    }

    private static int Lacking(Layout layout, ImmutableDictionary<NodeName, double> delivered, double version, NodeName self, Span<NodeName> into)
    {
        var count = 0;
        foreach (var node in layout.Nodes)
            if (node.Name != self && delivered.GetValueOrDefault(node.Name) < version) into[count++] = node.Name;
        return count;
    }
}
