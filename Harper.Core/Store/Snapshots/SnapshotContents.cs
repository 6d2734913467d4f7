using System.Buffers.Binary;
using Harper.Core.Commit;
using Harper.Core.Conflicts;
using Harper.Core.Journal;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Snapshots;

internal enum MetaScope
{
    Unknown,

    /// <summary>The entry is needed to read any row.</summary>
    Database,

    /// <summary>The entry is sent if its table is.</summary>
    Table,

    /// <summary>The entry describes the node that stores it, and is never sent.</summary>
    Node,
}

/// <summary>
/// Classifies everything that a database stores. A database that has anything else is copied row by row, because neither sending
/// unknown data nor dropping it is safe. A key space is the first four bytes of the keys of rows and index entries.
/// </summary>
internal static class SnapshotContents
{
    public const int DefinitionCopiesSpace = 0;

    /// <summary>Spaces whose keys continue with the ID of a table, and belong to its rows.</summary>
    private static readonly int[] SharedSpaces = [KeptProperties.Owner, SumDates.Owner, Constraints.ViolationStore.Owner];

    /// <summary>Spaces that a receiver can lose. Without its journal, the bucket takes a new base backup.</summary>
    private static readonly int[] ExpendableSpaces = [DefinitionCopiesSpace, RowJournal.Owner];

    /// <summary>Spaces that are never sent, and that a receiver's log cannot reproduce.</summary>
    private static readonly int[] NodeSpaces = [Receipts.Owner, KeptConflicts.Owner, UnloggedChange.Owner];

    public static IEnumerable<byte[]> IndexPrefixesOf(int table) =>
    [
        StoreKeys.Table(table),
        StoreKeys.Table(DeclaredIndex.SpaceOf(table)),
        .. SharedSpaces.Select(byte[] (space) => [.. StoreKeys.Table(space), .. StoreKeys.Table(table)]),
    ];

    public static MetaScope ScopeOf(MetaKind kind) => kind switch
    {
        MetaKind.Format or MetaKind.Origin or MetaKind.LogBytes or MetaKind.Incarnation or MetaKind.Head => MetaScope.Database,
        MetaKind.Table or MetaKind.Shape or MetaKind.RowCount or MetaKind.Survey or MetaKind.FormerValues or MetaKind.IndexBuilds => MetaScope.Table,
        >= MetaKind.HasHistory and <= MetaKind.Settled => MetaScope.Node,
        MetaKind.MissingRows or MetaKind.MayHaveLostRows or MetaKind.DecodingFloor or MetaKind.SequenceRanges => MetaScope.Node,
        >= MetaKind.RowFilter and <= MetaKind.RestartGaps => MetaScope.Node,
        (>= MetaKind.Seeded and <= MetaKind.UnreportedPurges) or MetaKind.Disguised => MetaScope.Node,
        _ => MetaScope.Unknown,
    };

    public static string? SourceObstacle(DatabaseState state) => FindUnknown(state, [.. SharedSpaces, .. ExpendableSpaces, .. NodeSpaces]);

    public static string? ReceiverObstacle(DatabaseState state) => Prefixes(state.Store, Family.Quarantine, 1).Any()
        ? "the database has quarantined changes"
        : FindUnknown(state, [.. SharedSpaces, .. ExpendableSpaces]);

    private static string? FindUnknown(DatabaseState state, HashSet<int> known)
    {
        foreach (var family in Enum.GetValues<Family>())
        {
            var unknown = family switch
            {
                Family.Rows => Prefixes(state.Store, family, StoreKeys.TablePrefix).FirstOrDefault(prefix => !state.ById.ContainsKey(SpaceOf(prefix))),
                Family.Index => Prefixes(state.Store, family, StoreKeys.TablePrefix).FirstOrDefault(prefix => !IsKnown(SpaceOf(prefix))),
                Family.Meta => Prefixes(state.Store, family, 1).FirstOrDefault(prefix => ScopeOf(MetaKeys.Kind(prefix)) == MetaScope.Unknown),
                Family.Blobs => Prefixes(state.Store, family, 1).FirstOrDefault(prefix => prefix[0] > BlobKeys.TablePrefix(0)[0]),
                Family.Log or Family.Quarantine => null,
                _ => Prefixes(state.Store, family, 1).FirstOrDefault(),
            };
            if (unknown is not null) return $"the database has entries that a snapshot cannot preserve ({family} {Convert.ToHexString(unknown)})";
        }

        return null;

        bool IsKnown(int space) => known.Contains(space) || state.ById.ContainsKey(space & ~DeclaredIndex.SpaceOf(0));
    }

    private static int SpaceOf(byte[] prefix) => BinaryPrimitives.TryReadInt32BigEndian(prefix, out var space) ? space : -1;

    /// <summary>The distinct beginnings of the keys, with one seek for each.</summary>
    private static IEnumerable<byte[]> Prefixes(IOrderedStore store, Family family, int length)
    {
        using var cursor = store.Cursor(family);
        for (cursor.Seek([]); cursor.Valid;)
        {
            var prefix = cursor.Key[..Math.Min(length, cursor.Key.Length)].ToArray();
            yield return prefix;
            cursor.Seek(StoreKeys.After(prefix));
        }
    }
}
