using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Verification;

/// <summary><c>repair_blob_data</c>: finds records whose blobs came without their content, and fetches it from peers that have it.</summary>
internal static class BlobRepair
{
    /// <summary>The writer reads each of these contents, and other writes wait meanwhile.</summary>
    private const int DoubtedAtOnce = 16;

    private const int MaxListed = 100;

    public static async ValueTask<OperationAnswer> RunAsync(IReadOnlyList<IDatabaseHandle> databases, DatabaseComparison comparison, CancellationToken cancellation)
    {
        var (repaired, failed) = (0L, 0L);
        var listed = new List<(DatabaseName Database, TableName Table, RecordKey Key)>();
        foreach (var database in databases)
        {
            var (before, files) = await Task.Run(() => Lacking(database, [], cancellation), cancellation).ConfigureAwait(false);
            if (before == 0) continue;
            foreach (var digests in files.Where(BlobValue.IsDigest).Chunk(DoubtedAtOnce))
                await database.CommitOrThrowAsync<CommitResult.Applied>(new CommitRequest.DoubtBlobs([.. digests])).ConfigureAwait(false);
            if (comparison.Blobs is { } blobs) await blobs.FetchAsync([database], cancellation).ConfigureAwait(false);

            // A content that never arrived from a Harper node has no digest here. Only a comparison finds the peer's row that has one.
            if (!files.All(BlobValue.IsDigest)) await comparison.RunAsync([database], inStep: false, cancellation).ConfigureAwait(false);
            var (after, _) = await Task.Run(() => Lacking(database, listed, cancellation), cancellation).ConfigureAwait(false);
            (repaired, failed) = (repaired + Math.Max(0, before - after), failed + after);
        }

        return new OperationAnswer(200, writer =>
        {
            writer.WriteStartObject();
            writer.WriteString("message", failed == 0
                ? "Every blob has its content"
                : $"Records whose blobs still lack content: {failed}. No connected peer supplied it. Bring back a node that has it, "
                    + "run resync_database with 'from' if that is a Harper node, or write the records again");
            writer.WriteNumber("repaired", repaired);
            writer.WriteNumber("failed", failed);
            writer.WriteStartArray("records");
            foreach (var (database, table, key) in listed)
            {
                writer.WriteStartObject();
                writer.WriteString("database", database.Value);
                writer.WriteString("table", table.Value);
                writer.WritePropertyName("id");
                KeyCodec.WriteJson(key.Span, writer);
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
            writer.WriteEndObject();
        });
    }

    private static (long Records, HashSet<string> Files) Lacking(
        IDatabaseHandle database, List<(DatabaseName, TableName, RecordKey)> listed, CancellationToken cancellation)
    {
        using var view = database.OpenView();
        var (count, files) = (0L, new HashSet<string>());
        foreach (var table in view.Catalog.Tables.Values)
        {
            using var records = view.Scan(table);
            while (records.MoveNext())
            {
                cancellation.ThrowIfCancellationRequested();
                if (BlobValue.Files(records.Current.Record)?.FindAll(file => !view.ReadPieces(file).Any(piece => piece.IsLast)) is not [_, ..] lacking) continue;
                count++;
                if (listed.Count < MaxListed) listed.Add((database.Name, table.Name, new RecordKey(records.Current.Key.Span.ToArray())));
                files.UnionWith(lacking);
            }
        }

        return (count, files);
    }
}
