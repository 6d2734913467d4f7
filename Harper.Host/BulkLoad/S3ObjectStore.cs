using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3.Model;
using Harper.Actors.Operations.BulkLoad;
using Harper.Core.Operations;
using Harper.Core.Outside;

namespace Harper.Host.BulkLoad;

/// <summary>Reads and writes objects with the SDK of AWS.</summary>
public sealed class S3ObjectStore : IObjectStore
{
    private const long MaxBytes = 4L << 30;
    private const int PartBytes = 8 << 20, MaxParts = 9000, BlockBytes = 1 << 17;

    /// <summary>Without these limits, a server that gives or takes a byte now and then would keep other jobs waiting for ever.</summary>
    private static readonly TimeSpan LongestDownload = TimeSpan.FromHours(6), LongestUpload = TimeSpan.FromHours(24), LongestAbort = TimeSpan.FromSeconds(15);

    /// <summary>How long a connection may stand still.</summary>
    internal TimeSpan Silence { get; init; } = TimeSpan.FromSeconds(60);

    public async Task DownloadAsync(
        ObjectPlace place, OutboundPolicy policy, string file, string? version, Action<string> began, Action<long, long> progress, CancellationToken cancellation)
    {
        using var s3 = new S3Connection(place, policy, Silence, LongestDownload, cancellation);
        await s3.ExplainAsync(async over =>
        {
            var about = await DescribeAsync(s3, place, over).ConfigureAwait(false);
            if (about.ContentLength > MaxBytes) throw OperationError.Bad($"{place} has {about.ContentLength} bytes, and a load takes {MaxBytes >> 30} GiB at most: load it in parts");
            var output = new FileStream(file, FileMode.OpenOrCreate, FileAccess.Write);
            await using (output.ConfigureAwait(false))
            {
                if (version != about.ETag || output.Length > about.ContentLength) output.SetLength(0);
                began(about.ETag);
                output.Seek(0, SeekOrigin.End);
                for (var tries = 1; output.Length < about.ContentLength; tries++)
                {
                    var length = output.Length;
                    try
                    {
                        await ContinueAsync(s3, place, about, output, progress, over).ConfigureAwait(false);
                    }
                    catch (Exception broken)
                        when (broken is IOException or HttpRequestException or SocketException && (tries < S3Connection.MaxTries || output.Length > length))
                    {
                        // The connection broke half-way: ask for the rest.
                        if (output.Length > length) tries = 0;
                        await Task.Delay(TimeSpan.FromMilliseconds(200 * (tries + 1)), over).ConfigureAwait(false);
                    }
                }
            }
            return about;
        }).ConfigureAwait(false);
    }

    /// <remarks>The parts of an earlier try stay: only their upload's id tells them from the parts of other callers.</remarks>
    public Task UploadAsync(
        ObjectPlace place, OutboundPolicy policy, string file, string contentType, bool isAgain, Action<long, long> progress, CancellationToken cancellation) =>
        ((IObjectStore)this).UploadAsync(place, policy, new ObjectUpload(file, contentType, null, _ => { }, progress), cancellation);

    async Task<StoredObject> IObjectStore.UploadAsync(ObjectPlace place, OutboundPolicy policy, ObjectUpload upload, CancellationToken cancellation)
    {
        if (upload.Earlier is { } earlier) await AbortAsync(place, policy, earlier).ConfigureAwait(false);
        using var s3 = new S3Connection(place, policy, Silence, LongestUpload, cancellation);
        var size = new FileInfo(upload.File).Length;
        if (size <= PartBytes) return await s3.ExplainAsync(over => PutAsync(s3, place, upload, size, over)).ConfigureAwait(false);
        var begin = new InitiateMultipartUploadRequest { BucketName = place.Bucket, Key = place.Key, ContentType = upload.ContentType };
        var id = (await s3.ExplainAsync(over => s3.Client.InitiateMultipartUploadAsync(begin, over)).ConfigureAwait(false)).UploadId;
        try
        {
            upload.Began(id);
            return await s3.ExplainAsync(over => PutPartsAsync(s3, place, upload, id, size, over)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (await AbortAsync(place, policy, id).ConfigureAwait(false)) throw;
            throw OperationError.Bad($"{failure.Message.TrimEnd('.')}. The parts of upload {id} could not be removed, and may cost money until you abort it");
        }
    }

    private static async Task<GetObjectMetadataResponse> DescribeAsync(S3Connection s3, ObjectPlace place, CancellationToken over)
    {
        try
        {
            var about = await s3.Client.GetObjectMetadataAsync(new GetObjectMetadataRequest { BucketName = place.Bucket, Key = place.Key }, over).ConfigureAwait(false);
            s3.Watch.Progress();
            return about;
        }
        catch (AmazonServiceException refused) when (refused.StatusCode is >= HttpStatusCode.MultipleChoices and < HttpStatusCode.InternalServerError)
        {
            // The refusal of a HEAD has no body. That of a GET says why.
            var first = new GetObjectRequest { BucketName = place.Bucket, Key = place.Key, ByteRange = new ByteRange(0, 0) };
            (await s3.Client.GetObjectAsync(first, over).ConfigureAwait(false)).Dispose();
            throw;
        }
    }

    private static async Task ContinueAsync(
        S3Connection s3, ObjectPlace place, GetObjectMetadataResponse about, FileStream output, Action<long, long> progress, CancellationToken over)
    {
        var request = new GetObjectRequest { BucketName = place.Bucket, Key = place.Key, EtagToMatch = about.ETag };
        // Also the first request names a range. Without one the SDK takes the ETag for an MD5, which it is not on every server.
        var from = output.Length;
        request.ByteRange = new ByteRange(from, about.ContentLength - 1);
        using var answer = await s3.Client.GetObjectAsync(request, over).ConfigureAwait(false);
        // A server that knows no ranges sends the whole object again.
        if (answer.HttpStatusCode != HttpStatusCode.PartialContent) output.SetLength(0);
        var block = new byte[BlockBytes];
        while (await answer.ResponseStream.ReadAsync(block, over).ConfigureAwait(false) is var read and > 0)
        {
            if (output.Length + read > about.ContentLength) throw OperationError.Bad($"{place} has more than the {about.ContentLength} bytes that its server announced");
            await output.WriteAsync(block.AsMemory(0, read), over).ConfigureAwait(false);
            if (answer.HttpStatusCode == HttpStatusCode.PartialContent || from == 0) s3.Watch.Progress();
            progress(output.Length, about.ContentLength);
        }
        await output.FlushAsync(over).ConfigureAwait(false);
        if (output.Length < about.ContentLength) throw new IOException($"The answer ended after {output.Length} of {about.ContentLength} bytes");
    }

    private static async Task<StoredObject> PutAsync(S3Connection s3, ObjectPlace place, ObjectUpload upload, long size, CancellationToken over)
    {
        var request = new PutObjectRequest
        {
            BucketName = place.Bucket,
            Key = place.Key,
            FilePath = upload.File,
            ContentType = upload.ContentType,
            UseChunkEncoding = false,
            MD5Digest = DigestOf(upload.File, 0, size),
        };
        var stored = await s3.Client.PutObjectAsync(request, over).ConfigureAwait(false);
        return new StoredObject(stored.ETag, stored.VersionId);
    }

    /// <summary>Uploads a file in parts. The parts are sent as they are, because not every server accepts the chunks that the SDK would make of them.</summary>
    private static async Task<StoredObject> PutPartsAsync(S3Connection s3, ObjectPlace place, ObjectUpload upload, string id, long size, CancellationToken over)
    {
        var partBytes = Math.Max(PartBytes, (size / MaxParts) + 1);
        var parts = new List<PartETag>();
        for (var sent = 0L; sent < size; sent += partBytes)
        {
            s3.Watch.Progress();
            var length = Math.Min(partBytes, size - sent);
            var part = new UploadPartRequest
            {
                BucketName = place.Bucket,
                Key = place.Key,
                UploadId = id,
                PartNumber = parts.Count + 1,
                FilePath = upload.File,
                FilePosition = sent,
                PartSize = length,
                UseChunkEncoding = false,
                MD5Digest = DigestOf(upload.File, sent, length),
            };
            parts.Add(new PartETag(part.PartNumber.Value, (await s3.Client.UploadPartAsync(part, over).ConfigureAwait(false)).ETag));
            upload.Progress(sent + length, size);
        }
        s3.Watch.Progress();
        var end = new CompleteMultipartUploadRequest { BucketName = place.Bucket, Key = place.Key, UploadId = id, PartETags = parts };
        var stored = await s3.Client.CompleteMultipartUploadAsync(end, over).ConfigureAwait(false);
        return new StoredObject(stored.ETag, stored.VersionId);
    }

    /// <summary>The header Content-MD5, without which a bucket with Object Lock takes nothing.</summary>
    private static string DigestOf(string file, long from, long length)
    {
        using var input = File.OpenRead(file);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        var block = new byte[BlockBytes];
        input.Position = from;
        for (var left = length; left > 0; left -= block.Length)
        {
            var piece = block.AsSpan(0, (int)Math.Min(left, block.Length));
            input.ReadExactly(piece);
            hash.AppendData(piece);
        }
        return Convert.ToBase64String(hash.GetHashAndReset());
    }

    /// <summary>Removes the parts of an upload that was cut short, also after its job was cancelled. False: they may still be there.</summary>
    private async Task<bool> AbortAsync(ObjectPlace place, OutboundPolicy policy, string id)
    {
        using var s3 = new S3Connection(place, policy, Silence, LongestAbort, CancellationToken.None);
        try
        {
            await s3.ExplainAsync(over => s3.Client.AbortMultipartUploadAsync(place.Bucket, place.Key, id, over)).ConfigureAwait(false);
            return true;
        }
        catch (OperationError)
        {
            return false;
        }
    }
}
