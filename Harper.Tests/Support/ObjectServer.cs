using System.Diagnostics;
using System.Net.Sockets;

namespace Harper.Tests.Support;

/// <summary>A server that speaks the protocol of S3, with one empty bucket, as <c>Harper.Tests/ObjectStore/install.sh</c> installed it.</summary>
internal sealed class ObjectServer(string address) : IAsyncDisposable
{
    public const string Bucket = "bucket";

    private const int Port = 4568;
    private readonly TemporaryFolder _folder = new();
    private Process? _process;

    /// <summary>The field <c>s3</c> of a call.</summary>
    public string Place(string key, string user = "S3RVER", string bucket = Bucket) =>
        $$"""{"aws_access_key_id":"{{user}}","aws_secret_access_key":"S3RVER","bucket":"{{bucket}}","key":"{{key}}","region":"us-east-1","endpoint":"http://{{address}}:{{Port}}"}""";

    public async Task StartAsync()
    {
        var script = Processes.InstallationOf("ObjectStore");
        var start = new ProcessStartInfo(
            "node",
            [Path.Combine(script, "node_modules", "s3rver", "bin", "s3rver.js"), "-s", "-d", _folder.Path, "-a", address, "-p", $"{Port}", "--configure-bucket", Bucket])
        {
            RedirectStandardOutput = true, RedirectStandardError = true,
        };
        _process = Processes.Start(start);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        await Wait.UntilAsync(async () =>
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                await socket.ConnectAsync(address, Port);
                return true;
            }
            catch (SocketException)
            {
                return false;
            }
        }, "the server of objects listens");
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is { HasExited: false })
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }
        _process?.Dispose();
        _folder.Dispose();
    }
}
