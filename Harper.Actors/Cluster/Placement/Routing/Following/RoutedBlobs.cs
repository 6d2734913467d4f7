using System.Buffers;
using Harper.Actors.Data;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Values;

namespace Harper.Actors.Routing.Following;

/// <summary>Fetches the contents of blobs that lie beside their rows, as those of originals do. A row that is handed over or lent only names them.</summary>
internal static class RoutedBlobs
{
    /// <summary>Stores the contents that the rows name and this node lacks. Those that no node has are left out, as they are on every other node.</summary>
    /// <exception cref="OperationError">502: a node that may have one does not answer.</exception>
    public static async Task BringAsync(RoutedTable routed, IEnumerable<Row> rows, CancellationToken cancellation)
    {
        foreach (var file in rows.SelectMany(row => BlobValue.Files(row.Value) ?? []).Where(BlobValue.IsDigest).Distinct())
        {
            var (isHere, silence) = (Read(routed, file, long.MaxValue) is not null, (string?)null);
            foreach (var node in routed.Members.Where(node => node != routed.Self && routed.IsPresent(node)).TakeWhile(_ => !isHere))
            {
                (isHere, var failure) = await FetchAsync(routed, node, file, cancellation).ConfigureAwait(false);
                silence ??= failure;
            }

            if (!isHere && silence is not null) throw new OperationError(502, $"The content of a blob of table '{routed.Table}' cannot be fetched: {silence}");
        }
    }

    /// <summary>A reader would get the description of a content in its place.</summary>
    /// <exception cref="OperationError">502: this node has neither the row nor the contents that it names.</exception>
    public static void Require(RoutedTable routed, RecordKey key, List<string> files)
    {
        using var view = routed.Table.Database.OpenView();
        if (files.TrueForAll(file => !BlobValue.IsDigest(file) || view.ReadBlob(file, long.MaxValue) is not null)) return;
        if (routed.Table.In(view.Catalog) is not { } table || view.ReadRow(table, key) is not null) return;
        throw new OperationError(502, table.IsStrict
            ? $"A record of strict table '{routed.Table}' has a blob that came from an original: read it on a node in its place, or write the blob anew"
            : $"A record of table '{routed.Table}' has a blob whose content is still on its way to this node: try again, or ask another node");
    }

    /// <summary>One piece after its whole length; empty: this node lacks the content.</summary>
    public static ReadOnlyMemory<byte> Answer(RoutedTable routed, ReadOnlyMemory<byte> question)
    {
        var from = new StoredReader(question);
        if (Read(routed, from.Text(), (long)from.Double()) is not { } part) return default;
        var bytes = new ArrayBufferWriter<byte>(part.Content.Length + 8);
        new StoredWriter(bytes).Double(part.Length);
        bytes.Write(part.Content.Span);
        return bytes.WrittenMemory;
    }

    private static BlobPart? Read(RoutedTable routed, string file, long offset)
    {
        using var view = routed.Table.Database.OpenView();
        return view.ReadBlob(file, offset);
    }

    private static async Task<(bool IsHere, string? Failure)> FetchAsync(RoutedTable routed, NodeName node, string file, CancellationToken cancellation)
    {
        // Hand-overs share a name, so that a retry resumes. A part of a geo-pinned content must not stay behind, so that transfer has its own.
        var database = routed.Table.Database;
        var resumes = routed.Table.In(database.Engine.Catalog) is { IsStrict: false };
        var via = new NodeName(resumes ? "hand over" : $"{node} hands over {Guid.NewGuid():N}");
        try
        {
            for (var offset = database.Engine.ReceivedBlobs(via).GetValueOrDefault(file); ;)
            {
                var question = new ArrayBufferWriter<byte>();
                new StoredWriter(question).Text(file);
                new StoredWriter(question).Double(offset);
                var (answer, failure) =
                    await routed.AskAsync(node, FollowAnswers.Content, question.WrittenMemory, OriginLogs.Patience, cancellation).ConfigureAwait(false);
                if (answer is not { Body.IsEmpty: false }) return (false, failure is null ? null : $"{node}: {failure}");
                var from = new StoredReader(answer.Body);
                var (length, content) = (from.Double(), from.Rest());
                var piece = new BlobPiece(file, offset, content.IsEmpty || (offset += content.Length) >= length, null, content);
                await database.CommitOrThrowAsync<CommitResult.Applied>(new CommitRequest.LooseBlob(via, piece) { IsAwaited = true }).ConfigureAwait(false);
                if (piece.IsLast) return (Read(routed, file, long.MaxValue) is not null, null);
            }
        }
        finally
        {
            if (!resumes) await database.CommitAsync(new CommitRequest.DropLooseBlobs(via)).ConfigureAwait(false);
        }
    }
}
