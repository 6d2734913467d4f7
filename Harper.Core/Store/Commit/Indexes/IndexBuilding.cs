using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Builds the index of an attribute from existing rows. The entries are written in batches of their own, before the definition that makes the index visible. A
/// crash or a refusal in between leaves entries under an unused id. So the next attribute with that id is built too, which removes them first.
/// </summary>
internal static class IndexBuilding
{
    private const int BatchBytes = 4 << 20;

    public static void Build(CommitGroup group, TableState table, AttributeDefinition attribute)
    {
        var (store, survey) = (group.State.Store, table.Surveying.Make(group, attribute));
        using var batch = store.CreateBatch();
        var range = StoreKeys.Attribute(table.Id, attribute.Id);
        batch.DeleteRange(Family.Index, range, StoreKeys.After(range));
        store.Write(batch, sync: false);
        batch.Clear();

        var prefix = StoreKeys.Table(table.Id);
        using var cursor = store.Cursor(Family.Rows);
        cursor.Seek(prefix);
        var (entries, surveyor) = (new IndexWriting(), new RowSurveyor([survey]));
        var bytes = 0;
        for (; cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            var row = RowCodec.Read(cursor.Value.ToArray(), table.Shapes);
            surveyor.Note(cursor.Key[StoreKeys.TablePrefix..], row);
            if (IndexWriting.Visible(row) is not { } record || !RecordReader.TryFind(record, attribute.Name, out var value)) continue;
            entries.Add(table.Id, attribute.Id, cursor.Key[StoreKeys.TablePrefix..], value);
            if (!Threshold.IndexBytesOfBuild.IsReached(bytes += value.Length + cursor.Key.Length, BatchBytes)) continue;
            Flush(store, entries, batch);
            bytes = 0;
        }

        Flush(store, entries, batch);
        survey.Complete();
    }

    /// <summary>Removes the entries of those of the attributes that have no index now.</summary>
    public static void Remove(IStoreBatch batch, List<(TableState Table, int Attribute)> attributes)
    {
        foreach (var (table, id) in attributes.Where(each => !each.Table.Definition.Attributes.Any(one => one.Id == each.Attribute && one.Indexed)))
            batch.DeleteRange(Family.Index, StoreKeys.Attribute(table.Id, id), StoreKeys.After(StoreKeys.Attribute(table.Id, id)));
    }

    /// <summary>Whether entries lie under an id that the table has not given yet.</summary>
    public static bool HasLeftovers(IOrderedStore store, TableState table)
    {
        using var cursor = store.Cursor(Family.Index);
        cursor.Seek(StoreKeys.Attribute(table.Id, table.Stored.LastAttributeId + 1));
        return cursor.Valid && cursor.Key.SequenceCompareTo(StoreKeys.Attribute(table.Id, StoreKeys.ExpiryAttribute)) < 0;
    }

    public static void Flush(IOrderedStore store, IndexWriting entries, IStoreBatch batch)
    {
        entries.WriteTo(batch);
        store.Write(batch, sync: false);
        batch.Clear();
    }
}
