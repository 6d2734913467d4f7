using System.Net;
using System.Text;
using System.Text.Json;
using Harper.Actors.Buckets;
using Harper.Tests.Support;

namespace Harper.Tests.Buckets;

/// <summary>
/// Gives out the credentials of a role, as the agent of a container and STS do, and serves a folder as a bucket that takes only the newest. Like some large
/// services, it has ETags that are no MD5, and answers 404 to the delete of a missing object.
/// </summary>
internal sealed class RoleServer : IDisposable
{
    public const string Secret = "secret-of-the-role", LastingKey = "LASTING";

    private const string Identity = "identity-of-the-pod";

    private static readonly string[] Inherited =
    [
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
        "AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE",
    ];

    private readonly HttpListener _listener = new();
    private readonly TemporaryFolder _home = new();
    private readonly FolderBucket _objects;
    private readonly string _url;
    private volatile string _token = $"{Secret}-first";

    public RoleServer(string address, string folder)
    {
        (_url, _objects) = ($"http://{address}:4569", new FolderBucket(folder));
        File.WriteAllText(IdentityFile, Identity);
        _listener.Prefixes.Add(_url + "/");
        _listener.Start();
        _ = ServeAsync();
    }

    public string BucketUrl => $"s3://bucket?endpoint={_url}";

    public string Url => _url;

    public TestBucket Bucket => new(BucketUrl, LastingKey, Secret);

    public bool IsVersioned { get; set; }

    public Func<string, bool> IsArchived { get; set; } = _ => false;

    private string IdentityFile => _home.Below("identity");

    public void Renew()
    {
        _token = $"{Secret}-second";
        WriteKeys();
    }

    /// <summary>As in a secret of Kubernetes, the file is a link that stays, and a link behind it changes.</summary>
    public void WriteProfile(params string[] namesAndValues)
    {
        var version = Directory.CreateDirectory(_home.Below($"{Guid.NewGuid():N}")).FullName;
        File.WriteAllLines(Path.Combine(version, "profile"), ["[default]", .. namesAndValues.Chunk(2).Select(pair => $"{pair[0]} = {pair[1]}")]);
        File.Delete(_home.Below("data"));
        Directory.CreateSymbolicLink(_home.Below("data"), version);
    }

    public HostProcess WithProfile(string address)
    {
        WriteKeys();
        File.CreateSymbolicLink(_home.Below("credentials"), "data/profile");
        return Process(address, $"AWS_SHARED_CREDENTIALS_FILE={_home.Below("credentials")}");
    }

    public HostProcess InContainer(string address) =>
        Process(address, $"AWS_CONTAINER_CREDENTIALS_FULL_URI={_url}/role", $"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE={IdentityFile}");

    public HostProcess WithWebIdentity(TestNode of) =>
        Process(of.Address, $"ROOTPATH={of.Root}", $"AWS_WEB_IDENTITY_TOKEN_FILE={IdentityFile}", "AWS_ROLE_ARN=arn:aws:iam::123456789012:role/harper");

    public void Dispose()
    {
        _listener.Close();
        _home.Dispose();
    }

    private static (int, byte[]) Text(string text, int status = 200) => (status, Encoding.UTF8.GetBytes(text));

    private static (int, byte[]) Error(int status, string code) => Text($"<Error><Code>{code}</Code></Error>", status);

    private void WriteKeys() => WriteProfile("aws_access_key_id", "ROLE", "aws_secret_access_key", Secret, "aws_session_token", _token);

    /// <summary>The process sees no credentials of the machine, and this server is its only way out.</summary>
    private HostProcess Process(string address, params string[] role) => new(
        address, ("STORAGE_BUCKET_PASSPHRASE", TestBucket.Passphrase), ("STORAGE_BUCKET_INTERVAL", "100"), ("HOME", _home.Path), ("AWS_REGION", "us-east-1"),
        ("AWS_EC2_METADATA_DISABLED", "true"), ("AWS_ENDPOINT_URL_STS", _url), ("https_proxy", _url))
    {
        Launcher = ["env", "--default-signal", .. Inherited.Select(name => $"--unset={name}"), .. role],
    };

    private async Task ServeAsync()
    {
        while (_listener.IsListening) _ = TakeAsync(await _listener.GetContextAsync());
    }

    private async Task TakeAsync(HttpListenerContext call)
    {
        using var body = new MemoryStream();
        await call.Request.InputStream.CopyToAsync(body);
        var (status, answer) = call.Request.Url!.AbsolutePath.Split('/', 3) switch
        {
            [_, "bucket", .. var name] => await AsBucketAsync(call, string.Concat(name), body.ToArray()),
            [_, "absent", ..] => Error(404, "NoSuchBucket"),
            _ => Credentials(call.Request, Encoding.UTF8.GetString(body.ToArray())),
        };
        call.Response.StatusCode = status;
        call.Response.Close(answer, willBlock: true);
    }

    /// <summary>They end so soon that a client asks for the next ones at once.</summary>
    private (int, byte[]) Credentials(HttpListenerRequest request, string form)
    {
        var ends = $"{DateTime.UtcNow.AddMinutes(2):s}Z";
        if (request.Headers["Authorization"] == Identity)
            return Text(JsonSerializer.Serialize(new { AccessKeyId = "ROLE", SecretAccessKey = Secret, Token = _token, Expiration = ends }));
        return !form.Contains($"WebIdentityToken={Identity}", StringComparison.Ordinal) ? Error(403, "AccessDenied") : Text($"""
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult>
            <Credentials><AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>{Secret}</SecretAccessKey>
            <SessionToken>{_token}</SessionToken><Expiration>{ends}</Expiration></Credentials>
            <AssumedRoleUser><Arn>arn:aws:sts::123456789012:assumed-role/harper/one</Arn></AssumedRoleUser>
            </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
            """);
    }

    private async Task<(int, byte[])> AsBucketAsync(HttpListenerContext call, string name, byte[] body)
    {
        var request = call.Request;
        var isLasting = $"{request.Headers["Authorization"]}".Contains($"={LastingKey}/", StringComparison.Ordinal);
        if (!isLasting && request.Headers["x-amz-security-token"] != _token) return Error(400, "ExpiredToken");
        if (request.QueryString["prefix"] is { } prefix)
        {
            var listed = await _objects.ListAsync(prefix, default).Select(key => $"<Contents><Key>{key}</Key></Contents>").ToListAsync();
            return Text($"<ListBucketResult>{string.Concat(listed)}</ListBucketResult>");
        }

        call.Response.Headers["ETag"] = $"\"{new string('0', 32)}\"";
        if (request.HttpMethod == "PUT")
        {
            await _objects.PutAsync(name, body, default);
            return Text("");
        }

        if (await _objects.GetAsync(name, default) is not { } bytes) return Error(404, "NoSuchKey");
        if (request.HttpMethod == "DELETE")
        {
            await _objects.DeleteAsync(name, default);
            if (IsVersioned) call.Response.Headers["x-amz-delete-marker"] = "true";
            return Text("", 204);
        }

        if (IsArchived(name)) return Error(403, "InvalidObjectState");
        if (request.Headers["Range"] is null) return (200, bytes);
        return bytes.Length == 0 ? Error(416, "InvalidRange") : (206, bytes);
    }
}
