using System.Text;
using Harper.Core.Constraints;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>Stores the <see cref="ReservedValues"/> of a replica by the ids of their sequences. They are never replicated.</summary>
internal static class StoredRanges
{
    /// <summary>A damaged entry is left out, which loses its values.</summary>
    public static Dictionary<string, ReservedValues> Read(IOrderedStore store)
    {
        Dictionary<string, ReservedValues> all = [];
        using var cursor = store.Cursor(Family.Meta);
        for (cursor.Seek(KeyOf("")); cursor.Valid && MetaKeys.Kind(cursor.Key) == MetaKind.SequenceRanges; cursor.Next())
            if (MetaKeys.TryOpen(cursor.Key, cursor.Value, out var value)) all[Encoding.UTF8.GetString(cursor.Key[1..])] = ReservedValues.Read(value);
        return all;
    }

    public static CommitResult Resolve(CommitGroup group, Save request)
    {
        if (request.Cursor is { } cursor) MetaKeys.Put(group.Batch, KeyOf(request.Id), cursor.Checkpoint.Write());
        else group.Batch.Delete(Family.Meta, KeyOf(request.Id));
        group.MustSync = true;
        return new CommitResult.Maintained(0);
    }

    /// <summary>Carries the ranges over into a snapshot that is about to replace their store.</summary>
    public static void CopyFrom(CommitGroup group, IOrderedStore store)
    {
        foreach (var (id, values) in Read(store)) MetaKeys.Put(group.Batch, KeyOf(id), values.Write());
    }

    /// <summary>A file repair can uncover an older version of an entry.</summary>
    public static void DiscardAll(CommitGroup group)
    {
        foreach (var id in Read(group.State.Store).Keys) group.Batch.Delete(Family.Meta, KeyOf(id));
    }

    private static byte[] KeyOf(string id) => [(byte)MetaKind.SequenceRanges, .. Encoding.UTF8.GetBytes(id)];

    /// <param name="Cursor">The writer stores its latest checkpoint, so requests may overtake each other. Null deletes the entry.</param>
    internal sealed record Save(string Id, SequenceCursor? Cursor) : CommitRequest;
}
