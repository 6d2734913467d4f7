using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Verification;

/// <summary>Exchanges the contents of blobs before two nodes exchange the rows that refer to them. Only contents that the other node lacks are sent.</summary>
internal sealed class BlobExchange(IDatabaseHandle database, NodeName peer, IVerificationPeers peers)
{
    public async Task GiveAsync(ImmutableArray<CopiedChange> rows, CancellationToken cancellation)
    {
        foreach (var file in Files(rows))
        {
            if (Read(file, 0) is null || await AskAsync(file, long.MaxValue, null, false, cancellation).ConfigureAwait(false) is not null) continue;
            for (long offset = 0, length = 1; offset < length;)
            {
                if (Read(file, offset) is not { } part) break;
                length = part.Length;
                await AskAsync(file, offset, part.Content, offset + part.Content.Length >= length, cancellation).ConfigureAwait(false);
                if (part.Content.IsEmpty) break;
                offset += part.Content.Length;
            }
        }
    }

    public async Task FetchAsync(ImmutableArray<CopiedChange> rows, CancellationToken cancellation)
    {
        var received = database.Engine.ReceivedBlobs(BlobContents.Compared(peer));
        foreach (var file in Files(rows))
        {
            if (Read(file, long.MaxValue) is not null) continue;
            for (long offset = received.GetValueOrDefault(file), length = BlobOffsets.Complete; offset < length;)
            {
                if (await AskAsync(file, offset, null, false, cancellation).ConfigureAwait(false) is not { } part) break;
                length = part.Length;
                var piece = new BlobPiece(file, offset, offset + part.Content.Length >= length, null, part.Content);
                await database.CommitOrThrowAsync<CommitResult.Applied>(new CommitRequest.LooseBlob(peer, piece) { IsCompared = true }).ConfigureAwait(false);
                if (part.Content.IsEmpty) break;
                offset += part.Content.Length;
            }
        }
    }

    private static IEnumerable<string> Files(ImmutableArray<CopiedChange> rows) => rows.SelectMany(row => BlobValue.Files(row.Change.Value) ?? []).Where(BlobValue.IsDigest).Distinct();

    private BlobPart? Read(string file, long offset)
    {
        using var view = database.OpenView();
        return view.ReadBlob(file, offset);
    }

    /// <returns>Null: the peer does not have the content, or has taken the given piece.</returns>
    private async Task<BlobPart?> AskAsync(string file, long offset, ReadOnlyMemory<byte>? content, bool isLast, CancellationToken cancellation)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            writer.WriteString("operation", "exchange_blob");
            writer.WriteString("database", database.Name.Value);
            writer.WriteString("file", file);
            writer.WriteNumber("offset", offset);
            if (content is { } given)
            {
                writer.WriteBase64String("content", given.Span);
                writer.WriteBoolean("last", isLast);
            }

            writer.WriteEndObject();
        }

        var answer = await peers.CallAsync(peer, buffer.WrittenMemory, cancellation).ConfigureAwait(false);
        return answer.TryGetProperty("length", out var length) ? new BlobPart(answer.GetProperty("content").GetBytesFromBase64(), length.GetInt64()) : null;
    }
}
