using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Harper.Actors.Buckets;
using Harper.Core.Buckets;
using Harper.Host.BulkLoad;

namespace Harper.Host.Buckets;

/// <summary>A bucket of S3. It uses four plain requests and no conditions, so that every compatible server will do.</summary>
internal sealed class S3Bucket(BucketAddress address, BucketNaming naming) : HttpClientFactory, IBucket
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(20), Longest = TimeSpan.FromMinutes(15);

    private readonly HttpClient _http = new(Handler()) { Timeout = Timeout.InfiniteTimeSpan };
    private readonly AWSCredentials _credentials =
        naming.AccessKeyId is { } id ? new BasicAWSCredentials(id, naming.SecretAccessKey) : new AmbientCredentials();
    private AmazonS3Client? _client;

    public bool KeepsDeleted { get; private set; }

    private AmazonS3Client Client => LazyInitializer.EnsureInitialized(ref _client, () =>
    {
        var region = address.Region ?? Environment.GetEnvironmentVariable("AWS_REGION") ?? Environment.GetEnvironmentVariable("AWS_DEFAULT_REGION");
        var config = S3Connection.ConfigOf(address.Endpoint, region ?? "us-east-1", address.PathStyle, this);

        // The SDK would pause for many seconds, while the lag grows.
        config.MaxErrorRetry = 0;
        return new AmazonS3Client(_credentials, config);
    });

    public Task PutAsync(string name, ArraySegment<byte> bytes, CancellationToken cancellation) => AskAsync(name, tries: 2, over =>
    {
        // A bucket with Object Lock takes nothing without this digest.
        var request = new PutObjectRequest
        {
            BucketName = address.Bucket,
            Key = address.Path + name,
            InputStream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false),
            UseChunkEncoding = false,
            DisableDefaultChecksumValidation = true,
            MD5Digest = Convert.ToBase64String(CryptographicOperations.HashData(HashAlgorithmName.MD5, bytes.AsSpan())),
        };
        return Client.PutObjectAsync(request, over);
    }, cancellation);

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) => AskAsync(name, S3Connection.MaxTries, async over =>
    {
        try
        {
            // Without a range the SDK takes the ETag for an MD5, which it is not on every server. The seal proves the bytes.
            var request = new GetObjectRequest { BucketName = address.Bucket, Key = address.Path + name, ByteRange = new ByteRange("bytes=0-") };
            using var answer = await Client.GetObjectAsync(request, over).ConfigureAwait(false);
            if (answer.ContentLength is < 0 or > 1 << 30) throw new InvalidDataException($"the object {name} was changed: no object has its length");
            var bytes = new byte[answer.ContentLength];
            await answer.ResponseStream.ReadExactlyAsync(bytes, over).ConfigureAwait(false);
            return bytes;
        }
        catch (AmazonServiceException refused) when (refused.ErrorCode == "NoSuchKey")
        {
            return null;
        }
        catch (AmazonServiceException refused) when (refused.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            // An empty object has no byte 0.
            return [];
        }
        catch (AmazonServiceException refused) when (refused.ErrorCode == "InvalidObjectState")
        {
            throw new InvalidDataException($"the object {name} is archived: restore it at the provider, and end the lifecycle rule that archives objects");
        }
    }, cancellation);

    public async IAsyncEnumerable<string> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var request = new ListObjectsV2Request { BucketName = address.Bucket, Prefix = address.Path + prefix };
        do
        {
            var page = await AskAsync(prefix, S3Connection.MaxTries, over => Client.ListObjectsV2Async(request, over), cancellation).ConfigureAwait(false);
            foreach (var found in page.S3Objects ?? []) yield return found.Key[address.Path.Length..];
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) => AskAsync(name, S3Connection.MaxTries, async over =>
    {
        try
        {
            var answer = await Client.DeleteObjectAsync(address.Bucket, address.Path + name, over).ConfigureAwait(false);
            if (answer.DeleteMarker == "true") KeepsDeleted = true;
            return true;
        }
        catch (AmazonServiceException refused) when (refused.StatusCode == HttpStatusCode.NotFound && refused.ErrorCode != "NoSuchBucket")
        {
            // Google Cloud Storage answers so for an object that is gone already, where Amazon answers 204.
            return false;
        }
    }, cancellation);

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => _http;

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

    public void Dispose()
    {
        _client?.Dispose();
        (_credentials as IDisposable)?.Dispose();
        _http.Dispose();
    }

    private static SocketsHttpHandler Handler() => new()
    {
        AllowAutoRedirect = false,
        ConnectTimeout = Silence,
        PooledConnectionIdleTimeout = Silence / 2,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        PlaintextStreamFilter = (context, _) =>
            new(new WatchedConnection(context.PlaintextStream, Silence, () => $"the server said nothing for {Silence.TotalSeconds} s")),
    };

    private static bool IsExpired(AmazonServiceException refused) => refused.ErrorCode is "ExpiredToken" or "InvalidToken" or "TokenRefreshRequired";

    private static bool RefusesCredentials(Exception failure) =>
        failure is AmazonServiceException refused && (IsExpired(refused) || refused.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden);

    /// <summary>A server's own words may repeat the id of the key, so only its code is told.</summary>
    private static string Reason(Exception failure) => failure switch
    {
        AmazonServiceException { StatusCode: > 0 } refused => $"the server answers {(int)refused.StatusCode} {refused.ErrorCode}" + refused switch
        {
            { ErrorCode: "RequestTimeTooSkewed" } => ". Set the clock of this node",
            { ErrorCode: "PermanentRedirect" or "AuthorizationHeaderMalformed" } => ". Name the region of the bucket in its URL, with ?region=",
            _ when IsExpired(refused) => ". The temporary credentials have ended: renew them in their profile, or give the machine a role",
            { StatusCode: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden } =>
                ". Check the credentials, the quota, and the rights to put, get, list and delete",
            { StatusCode: HttpStatusCode.NotFound } => ". Make the bucket first",
            _ => "",
        },
        OperationCanceledException => "the server does not answer",
        AmazonClientException when failure.Message.Contains("credentials", StringComparison.OrdinalIgnoreCase) =>
            "no credentials were found. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the machine a role. "
            + "A profile of aws sso login cannot be used: set the variables that aws configure export-credentials --format env prints",
        _ => failure.GetBaseException().Message,
    };

    private async Task<T> AskAsync<T>(string name, int tries, Func<CancellationToken, Task<T>> request, CancellationToken cancellation)
    {
        var ambient = _credentials as AmbientCredentials;
        var reloads = false;
        for (var attempt = 1; ; attempt++)
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            deadline.CancelAfter(Longest);
            try
            {
                if (ambient is not null) await ambient.ResolveAsync(reloads, deadline.Token).ConfigureAwait(false);
                return await request(deadline.Token).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not (InvalidDataException or OutOfMemoryException))
            {
                cancellation.ThrowIfCancellationRequested();
                reloads = ambient is not null && attempt == 1 && RefusesCredentials(failure);
                if (reloads) continue;
                var isFinal = failure is AmazonServiceException refused && (int)refused.StatusCode is >= 300 and < 500 and not (408 or 429);
                if (isFinal || attempt == tries) throw new IOException($"s3://{address.Bucket}/{address.Path}{name}: {Reason(failure)}");
                await Task.Delay(100 * attempt * attempt, cancellation).ConfigureAwait(false);
            }
        }
    }
}
