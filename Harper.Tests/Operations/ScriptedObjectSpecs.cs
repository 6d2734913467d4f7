using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Harper.Actors.Operations.BulkLoad;
using Harper.Core.Operations;
using Harper.Core.Outside;
using Harper.Host.BulkLoad;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>Loads and exports with a server of S3 that is silent, refuses or checks what it gets (R-BLK-04, R-BLK-08).</summary>
[Slow]
public sealed class ScriptedObjectSpecs : IDisposable
{
    private const string Search = """ "search_operation":{"operation":"search_by_value","table":"t","attribute":"id","value":"*","get_attributes":["*"]}""";
    private static readonly byte[] Content = "id,name\n1,Ann\n2,Bob\n"u8.ToArray();

    private readonly string _address = Loopback.TakePrefix() + ".9";
    private readonly HttpListener _server = new();
    private readonly ConcurrentQueue<string> _asked = new();
    private readonly LoadNode _node;

    public ScriptedObjectSpecs() => _node = new LoadNode($"{_address}/32");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Endpoint => $"http://{_address}:4569";

    private OutboundPolicy Policy => new([IPNetwork.Parse($"{_address}/32")], "bulkLoad.allowedNetworks");

    private ObjectPlace Place => new() { Bucket = "b", Key = "k", Region = "us-east-1", Endpoint = Endpoint, AccessKeyId = "a", SecretAccessKey = "s" };

    private string File => Path.Combine(_node.Folder, "object");

    public void Dispose()
    {
        _server.Close();
        _node.Dispose();
    }

    [Theory]
    [InlineData("HEAD")]
    [InlineData("GET")]
    [InlineData("PUT")]
    public async Task A_server_that_stays_silent_should_end_the_transfer(string method)
    {
        Serve(call =>
        {
            if (call.Request.HttpMethod != method) Answer(call, 200, Content);
        });
        await System.IO.File.WriteAllBytesAsync(File, Content, Cancellation);
        var store = new S3ObjectStore { Silence = TimeSpan.FromMilliseconds(300) };
        var transfer = method == "PUT" ? store.UploadAsync(Place, Policy, File, "text/csv", false, (_, _) => { }, Cancellation) : DownloadAsync(store);
        var failure = await Assert.ThrowsAsync<OperationError>(() => transfer.WaitAsync(Wait.Deadline / 4, Cancellation));
        Assert.Contains("said nothing for 0.3 s", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_that_falls_silent_should_be_fetched_from_where_it_stopped()
    {
        Serve(call =>
        {
            if (call.Request.HttpMethod == "HEAD") Answer(call, 200, Content);
            else if (call.Request.Headers["Range"] == $"bytes=5-{Content.Length - 1}") Answer(call, 206, Content[5..]);
            else
            {
                call.Response.ContentLength64 = Content.Length;
                call.Response.OutputStream.Write(Content.AsSpan(0, 5));
            }
        });
        await Wait.AtSomePaceAsync(TimeSpan.FromMilliseconds(500), async pace =>
        {
            try
            {
                await DownloadAsync(new S3ObjectStore { Silence = pace }).WaitAsync(Wait.Deadline, Cancellation);
            }
            catch (OperationError late) when (late.Message.Contains("said nothing", StringComparison.Ordinal))
            {
                throw new MissedDeadlineException(late.Message);
            }
        });
        Assert.Equal(Content, await System.IO.File.ReadAllBytesAsync(File, Cancellation));
    }

    [Theory]
    [InlineData(200, "0123456789abcdef0123456789abcdef")]
    [InlineData(206, "0123456789abcdef0123456789abcdef")]
    [InlineData(206, "CJjq2pK")]
    public async Task An_object_whose_etag_is_no_md5_should_be_fetched(int status, string etag)
    {
        Serve(call => Answer(call, call.Request.Headers["Range"] is null ? 200 : status, Content, etag));
        await DownloadAsync(new S3ObjectStore());
        Assert.Equal(Content, await System.IO.File.ReadAllBytesAsync(File, Cancellation));
    }

    [Theory]
    [InlineData(403, "InvalidObjectState", "The object is archived")]
    [InlineData(404, "NoSuchKey", "The specified key does not exist.")]
    [InlineData(403, "SignatureDoesNotMatch", "Check aws_access_key_id and aws_secret_access_key")]
    [InlineData(400, "ExpiredToken", "The credentials have expired")]
    [InlineData(400, "AuthorizationHeaderMalformed", "The bucket is in the region 'eu-west-1'")]
    public async Task A_refused_import_should_name_cause_and_remedy(int status, string code, string expected)
    {
        Serve(call =>
        {
            if (code == "AuthorizationHeaderMalformed") call.Response.Headers["x-amz-bucket-region"] = "eu-west-1";
            Answer(call, status, Error(code, code == "NoSuchKey" ? "The specified key does not exist." : "No."));
        });
        await FillAsync();
        var job = await _node.RunAsync($$"""{"operation":"import_from_s3","table":"t","s3":{{S3("k.csv")}}}""");
        Assert.Contains(expected, job.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_should_send_its_checksum_and_name_the_version_that_it_made()
    {
        Serve(call =>
        {
            call.Response.Headers["x-amz-version-id"] = "v7";
            Take(call);
        });
        await FillAsync();
        var job = await _node.RunAsync($$"""{"operation":"export_to_s3","format":"csv","s3":{{S3("k")}},{{Search}}}""");
        Assert.True(job.IsComplete, job.Message);
        Assert.Equal(("\"tag\"", "v7"), ((string?)job.Result!["ETag"], (string?)job.Result["VersionId"]));
    }

    [Fact]
    public async Task A_failed_upload_should_remove_its_own_parts_without_the_right_to_list()
    {
        Serve(call =>
        {
            if (call.Request.HttpMethod == "POST")
                Answer(call, 200, "<InitiateMultipartUploadResult><UploadId>mine</UploadId></InitiateMultipartUploadResult>"u8.ToArray());
            else if (call.Request.HttpMethod == "DELETE") Answer(call, 204, []);
            else if (call.Request.QueryString["partNumber"] == "1") Take(call);
            else
            {
                call.Request.InputStream.CopyTo(Stream.Null);
                Answer(call, 403, Error("AccessDenied", "No."));
            }
        });
        await System.IO.File.WriteAllBytesAsync(File, new byte[(8 << 20) + 1], Cancellation);
        var failure = await Assert.ThrowsAsync<OperationError>(
            () => new S3ObjectStore().UploadAsync(Place, Policy, File, "text/csv", false, (_, _) => { }, Cancellation));
        Assert.Contains("AccessDenied", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["POST ", "PUT mine", "PUT mine", "DELETE mine"], _asked);
    }

    private static byte[] Error(string code, string message) => Encoding.UTF8.GetBytes($"<Error><Code>{code}</Code><Message>{message}</Message></Error>");

    /// <summary>Takes a body as a bucket with Object Lock does: only with its checksum.</summary>
    private static void Take(HttpListenerContext call)
    {
        var digest = Convert.ToBase64String(CryptographicOperations.HashData(HashAlgorithmName.MD5, call.Request.InputStream));
        if (call.Request.Headers["Content-MD5"] == digest) Answer(call, 200, []);
        else Answer(call, 400, Error("InvalidRequest", "Content-MD5 is required."));
    }

    [Theory]
    [InlineData("", "https://objects.example.org/bucket/k")]
    [InlineData(",\"force_path_style\":false", "https://bucket.objects.example.org/k")]
    public void The_bucket_should_stand_in_the_host_name_when_the_call_says_so(string field, string url)
    {
        var s3 = """ "aws_access_key_id":"a","aws_secret_access_key":"s","bucket":"bucket","key":"x","endpoint":"https://objects.example.org" """;
        var call = OperationFields.ParseBody(Encoding.UTF8.GetBytes($"{{\"operation\":\"import_from_s3\",\"s3\":{{{s3}{field}}}}}"));
        var place = ObjectPlace.Parse(new FieldCheck(call)).WithKey("k");
        using var connection = new S3Connection(place, Policy, Wait.Deadline, Wait.Deadline, Cancellation);
        // Signing a URL shows where a request would go, and sends none.
        var signed = connection.Client.GetPreSignedURL(new() { BucketName = place.Bucket, Key = place.Key, Expires = DateTime.UtcNow.AddHours(1) });
        Assert.Equal(url, signed.Split('?')[0]);
    }

    private static void Answer(HttpListenerContext call, int status, byte[] body, string etag = "tag")
    {
        call.Response.StatusCode = status;
        call.Response.Headers["ETag"] = $"\"{etag}\"";
        call.Response.ContentLength64 = body.Length;
        if (call.Request.HttpMethod != "HEAD") call.Response.OutputStream.Write(body);
        call.Response.Close();
    }

    private Task DownloadAsync(S3ObjectStore store) => store.DownloadAsync(Place, Policy, File, null, _ => { }, (_, _) => { }, Cancellation);

    private string S3(string key) => $$"""{"aws_access_key_id":"a","aws_secret_access_key":"s","bucket":"b","key":"{{key}}","endpoint":"{{Endpoint}}"}""";

    private async Task FillAsync()
    {
        await _node.Node.DoAsync("""{"operation":"create_table","table":"t","primary_key":"id"}""");
        await _node.Node.DoAsync("""{"operation":"insert","table":"t","records":[{"id":1}]}""");
    }

    private void Serve(Action<HttpListenerContext> answer)
    {
        _server.Prefixes.Add(Endpoint + "/");
        _server.Start();
        _ = Task.Run(
            async () =>
            {
                while (_server.IsListening)
                {
                    var call = await _server.GetContextAsync();
                    _asked.Enqueue($"{call.Request.HttpMethod} {call.Request.QueryString["uploadId"]}");
                    _ = Task.Run(() => answer(call), CancellationToken.None);
                }
            },
            CancellationToken.None);
    }
}
