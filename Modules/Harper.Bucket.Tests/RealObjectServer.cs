using System.Collections.Concurrent;
using System.Diagnostics;
using Harper.Host.BulkLoad;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Buckets;

/// <summary>SeaweedFS or Garage on a loopback address, with one empty bucket. Its port for S3 is the one to which <see cref="CuttableLinks"/> lead.</summary>
internal sealed class RealObjectServer(string address) : IAsyncDisposable
{
    private const string KeyId = "GK0123456789abcdef01234567", Secret = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    private readonly TemporaryFolder _folder = new();
    private readonly ConcurrentQueue<string?> _said = new();
    private Process? _process;

    public TestBucket Bucket { get; } = new($"s3://bucket/bank?endpoint=http://{address}:{CuttableLinks.Port}&region=us-east-1", KeyId, Secret);

    private string Settings => _folder.Below("settings");

    public async Task StartSeaweedAsync()
    {
        await File.WriteAllTextAsync(Settings, $$"""
            {"identities": [{"name": "specs", "credentials": [{"accessKey": "{{KeyId}}", "secretKey": "{{Secret}}"}], "actions": ["Admin"]}]}
            """);
        _process = Start(
            "weed", $"-logdir={_folder.Path}", "server", $"-dir={_folder.Path}", $"-ip={address}", $"-ip.bind={address}", "-s3", "-s3.port=9933",
            $"-s3.config={Settings}", "-s3.port.iceberg=0", "-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=30",
            $"-filer.localSocket={_folder.Below("f")}", $"-s3.localSocket={_folder.Below("s")}");
        await MakeBucketAsync();
    }

    public async Task StartGarageAsync()
    {
        await File.WriteAllTextAsync(Settings, $"""
            metadata_dir = "{_folder.Below("meta")}"
            data_dir = "{_folder.Below("data")}"
            db_engine = "sqlite"
            replication_factor = 1
            rpc_bind_addr = "{address}:3901"
            rpc_public_addr = "{address}:3901"
            rpc_secret = "{Secret}"
            [s3_api]
            s3_region = "us-east-1"
            api_bind_addr = "{address}:9933"
            """);
        _process = Start("garage", "-c", Settings, "server");
        await GarageAsync("status");
        var id = Convert.ToHexStringLower(await File.ReadAllBytesAsync(_folder.Below("meta/node_key.pub")));
        await GarageAsync($"layout assign -z here -c 1G {id}");
        await GarageAsync("layout apply --version 1");
        await GarageAsync($"key import --yes {KeyId} {Secret}");
        await GarageAsync($"key allow --create-bucket {KeyId}");
        await MakeBucketAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _process?.Kill();
        await (_process?.WaitForExitAsync() ?? Task.CompletedTask);
        _process?.Dispose();
        _folder.Dispose();
    }

    private Process Start(string program, params string[] arguments)
    {
        var process = Processes.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true, WorkingDirectory = _folder.Path });
        process.ErrorDataReceived += (_, line) => _said.Enqueue(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    private Task GarageAsync(string command) => UntilAsync(command, async () =>
    {
        using var process = Start("garage", ["-c", Settings, .. command.Split(' ')]);
        await process.WaitForExitAsync();
        return process.ExitCode == 0;
    });

    private Task MakeBucketAsync() => UntilAsync("the bucket is made", async () =>
    {
        var config = S3Connection.ConfigOf($"http://{address}:9933", "us-east-1", pathStyle: true, null!);
        config.MaxErrorRetry = 0;
        using var client = new Amazon.S3.AmazonS3Client(KeyId, Secret, config);
        var failure = await Record.ExceptionAsync(() => client.PutBucketAsync("bucket"));
        _said.Enqueue(failure?.Message);
        return failure is null;
    });

    private Task UntilAsync(string what, Func<Task<bool>> works) => Wait.UntilAsync(works, what, seen: () => string.Join('\n', _said.TakeLast(20)));
}
