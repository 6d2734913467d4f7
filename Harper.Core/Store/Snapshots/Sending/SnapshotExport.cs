using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Sessions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Snapshots;

/// <summary>Turns a checkpoint into a snapshot, by removing from its files everything that the receiver must not get.</summary>
/// <param name="state">The state of the checkpoint, not that of the live database.</param>
internal sealed class SnapshotExport(DatabaseState state, TableFilter filter, long freeBytes, CancellationToken cancellation)
{
    private const int QuarantineTable = 0;
    private static readonly byte[] LastKey = [.. Enumerable.Repeat(byte.MaxValue, 16)];

    private readonly IOrderedStore _store = state.Store;

    /// <summary>Returns the manifest without its files.</summary>
    public SnapshotManifest Run()
    {
        DatabaseLoading.Load(state);
        var (positions, catalog) = (state.Positions, state.Catalog());
        SnapshotException.ThrowIf(SnapshotRules.SourceObstacle(positions, catalog, filter, state.Self) ?? SnapshotContents.SourceObstacle(state));
        var sent = state.Tables.Values.Where(table => LocalTables.MayPass(catalog, table.Name, filter)).ToList();

        // A drop that went through Raft holds on every node. Any other drop concerns only this one.
        var dropped = state.ById.Values.Where(
            table => table.IsDropped && filter.Allows(table.Name) && (table.Definition.IsOfSql || table.Definition.IsEndedByDecision));
        HashSet<int> withRows = [.. sent.Select(table => table.Id)];
        HashSet<int> defined = [.. withRows, .. dropped.Select(table => table.Id)];

        // Purging the copies of the definitions rewrites index files, so they stay unless they have something to hide.
        byte[][] copies = defined.Count == state.ById.Count ? [StoreKeys.Table(SnapshotContents.DefinitionCopiesSpace)] : [];
        KeepOnly(Family.Log, []);
        KeepOnly(Family.Quarantine, []);
        KeepOnly(Family.Rows, withRows.Select(StoreKeys.Table));
        KeepOnly(Family.Index, withRows.SelectMany(SnapshotContents.IndexPrefixesOf).Concat(copies));
        RewriteMeta(withRows, defined);
        if (withRows.Count < state.ById.Count || state.Quarantine.Transactions > 0) RemoveBlobs(state.ById.Keys.Except(withRows).Append(QuarantineTable));

        return new SnapshotManifest(state.NewGuid(), state.Self)
        {
            Terms = SnapshotRules.TermsOf(positions, catalog, filter),
            Head = positions.Head,
            Vector = positions.CopyVector,
            Newest = positions.Through.SetItems(positions.Seen.Where(seen => seen.Value > positions.Through.GetValueOrDefault(seen.Key))),
            HasAllChanges = state.Quarantine.Transactions == 0 && positions.Covers.Values.All(covered => sent.TrueForAll(table => covered.Allows(table.Name))),
            Rows = sent.Sum(table => table.Rows),
            UnloggedDrops = SnapshotRules.UnloggedDrops(state.ById.Values.Select(table => table.Stored)),
        };
    }

    private void KeepOnly(Family family, IEnumerable<byte[]> prefixes)
    {
        byte[] from = [0];
        foreach (var prefix in prefixes.OrderBy(prefix => new RecordKey(prefix)))
        {
            cancellation.ThrowIfCancellationRequested();
            if (from.AsSpan().SequenceCompareTo(prefix) < 0) _store.Purge(family, from, prefix);
            from = StoreKeys.After(prefix);
        }

        _store.Purge(family, from, LastKey);
    }

    private void RewriteMeta(HashSet<int> withRows, HashSet<int> defined)
    {
        using var batch = _store.CreateBatch();
        using (var cursor = _store.Cursor(Family.Meta))
        {
            for (cursor.Seek([]); cursor.Valid; cursor.Next())
            {
                var (kind, table) = (MetaKeys.Kind(cursor.Key), MetaKeys.First(cursor.Key));
                var tables = kind is MetaKind.Table or MetaKind.Shape ? defined : withRows;
                var scope = SnapshotContents.ScopeOf(kind);
                if (scope == MetaScope.Node || (scope == MetaScope.Table && !tables.Contains(table))) continue;

                // The keys that this node has generated are stored behind the count.
                if (kind == MetaKind.RowCount) MetaKeys.Put(batch, cursor.Key, new ByteBuilder(16).Number(state.ById[table].Rows));
                else batch.Put(Family.Meta, cursor.Key, cursor.Value);
            }
        }

        KeepOnly(Family.Meta, []);
        _store.Write(batch, sync: false);
    }

    /// <summary>All tables share the blob files, and a deleted blob does not say whose it was. So all unreferenced blobs go.</summary>
    private void RemoveBlobs(IEnumerable<int> withheldTables)
    {
        if (_store.ApproximateBytes(Family.Blobs) > freeBytes / 2) throw new SnapshotException("the source has no disk space to rewrite its blob files");
        var value = new ByteBuilder(64);
        foreach (var table in withheldTables)
        {
            ForEachBlobEntry(BlobKeys.TablePrefix(table), (entry, batch) =>
            {
                var key = BlobKeys.KnownKey(BlobKeys.DigestOfTable(entry.Key));
                batch.Delete(Family.Blobs, entry.Key);
                if (!_store.TryGet(Family.Blobs, key, value.Clear())) return;
                var blob = KnownBlob.Read(value.Written);
                (blob with { References = Math.Max(0, blob.References - new ByteParser(entry.Value).Number()) }).Write(value.Clear());
                batch.Put(Family.Blobs, key, value.Written);
            });
        }

        ForEachBlobEntry(BlobKeys.ReleasedPrefix, (entry, batch) => batch.Delete(Family.Blobs, entry.Key));
        ForEachBlobEntry(BlobKeys.KnownPrefix, (entry, batch) =>
        {
            if (KnownBlob.Read(entry.Value) is { References: 0 } blob) blob.Forget(BlobKeys.DigestOfKnown(entry.Key), batch);
        });
        _store.PurgeDeletedBlobs();
    }

    private void ForEachBlobEntry(byte[] prefix, Action<IStoreCursor, IStoreBatch> change)
    {
        using var batch = _store.CreateBatch();
        using var cursor = _store.Cursor(Family.Blobs);
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            cancellation.ThrowIfCancellationRequested();
            change(cursor, batch);
            if (batch.Bytes > 0) _store.Write(batch, sync: false);
            batch.Clear();
        }
    }
}
