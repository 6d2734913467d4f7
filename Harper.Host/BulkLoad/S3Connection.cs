using System.Net.Sockets;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Harper.Actors.Operations.BulkLoad;
using Harper.Actors.Outside;
using Harper.Core.Operations;
using Harper.Core.Outside;

namespace Harper.Host.BulkLoad;

/// <summary>
/// The client of one transfer. It has the call's credentials, and the SDK never looks for others on this machine. Every connection must pass the policy for
/// URLs from outside, and has a deadline.
/// </summary>
internal sealed class S3Connection : HttpClientFactory, IDisposable
{
    public const int MaxTries = 5;

    private readonly ObjectPlace _place;
    private readonly OutboundPolicy _policy;
    private readonly CancellationToken _job;
    private volatile string? _bucketRegion;

    public S3Connection(ObjectPlace place, OutboundPolicy policy, TimeSpan silence, TimeSpan longest, CancellationToken job)
    {
        (_place, _policy, _job) = (place, policy, job);
        Watch = new SilenceWatch(silence, longest, job);
        AWSCredentials credentials = place.SessionToken is { } token
            ? new SessionAWSCredentials(place.AccessKeyId, place.SecretAccessKey, token)
            : new BasicAWSCredentials(place.AccessKeyId, place.SecretAccessKey);
        Client = new AmazonS3Client(credentials, ConfigOf(place.Endpoint, place.Region, place.ForcePathStyle, this));
    }

    public AmazonS3Client Client { get; }

    public SilenceWatch Watch { get; }

    public static AmazonS3Config ConfigOf(string? endpoint, string region, bool? pathStyle, HttpClientFactory http)
    {
        // AWS's own tools read these variables too, for the server of calls that name none.
        endpoint ??= Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL_S3") ?? Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL");
        var config = new AmazonS3Config
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            RetryMode = RequestRetryMode.Standard,
            MaxErrorRetry = MaxTries,
            HttpClientFactory = http,
            // Most servers other than Amazon's know neither the new checksums nor host names that contain the bucket.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            ForcePathStyle = pathStyle ?? !string.IsNullOrEmpty(endpoint),
        };
        if (!string.IsNullOrEmpty(endpoint)) (config.ServiceURL, config.AuthenticationRegion) = (endpoint, region);
        else config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        return config;
    }

    /// <summary>Runs requests, and turns their failure into an <see cref="OperationError"/> with cause and remedy.</summary>
    public async Task<T> ExplainAsync<T>(Func<CancellationToken, Task<T>> work)
    {
        try
        {
            return await work(Watch.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationError && Watch.Token.IsCancellationRequested)
        {
            _job.ThrowIfCancellationRequested();
            throw OperationError.Bad($"{_place} cannot be reached: {Watch.Problem}");
        }
        catch (AmazonServiceException refused)
        {
            var reason = refused.InnerException is HttpRequestException unreachable ? (unreachable.InnerException ?? unreachable).Message : refused.Message;
            var code = string.IsNullOrEmpty(refused.ErrorCode) ? "" : $" ({refused.ErrorCode})";
            throw OperationError.Bad($"{_place} cannot be reached as asked: {reason}{code}{RemedyOf(refused.ErrorCode)}");
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException or AmazonClientException)
        {
            throw OperationError.Bad($"{_place} cannot be reached: {(failure.InnerException ?? failure).Message}");
        }
    }

    public override HttpClient CreateHttpClient(IClientConfig clientConfig)
    {
        var handler = GuardedFetch.HandlerFor(_policy);
        var connect = handler.ConnectCallback!;
        handler.ConnectCallback = (context, cancellation) => Watch.ConnectAsync(deadline => connect(context, deadline), cancellation);
        return new HttpClient(new RegionReader(this) { InnerHandler = handler }) { Timeout = Timeout.InfiniteTimeSpan };
    }

    /// <summary>Off, because a cached client could have another policy.</summary>
    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => true;

    public void Dispose()
    {
        Client.Dispose();
        Watch.Dispose();
    }

    private string RemedyOf(string? code) => code switch
    {
        "ExpiredToken" or "TokenRefreshRequired" or "RequestExpired" => ". The credentials have expired: call again with new ones",
        "InvalidAccessKeyId" or "SignatureDoesNotMatch" => ". Check aws_access_key_id and aws_secret_access_key",
        "InvalidObjectState" => ". The object is archived: restore it at the provider first",
        "SlowDown" or "ServiceUnavailable" => $". The server was busy {MaxTries + 1} times: try again later",
        _ when _bucketRegion is { } region && region != _place.Region => $". The bucket is in the region '{region}': name that in 's3.region'",
        _ => "",
    };

    /// <summary>Notes the region that a refusal names in its headers, which the SDK's exceptions do not show.</summary>
    private sealed class RegionReader(S3Connection connection) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var answer = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (answer.Headers.TryGetValues("x-amz-bucket-region", out var regions)) connection._bucketRegion = regions.First();
            return answer;
        }
    }
}
