using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Harper.Bench.Systems;

namespace Harper.Bench.Agreed;

/// <summary>Three nodes of etcd with its usual settings. They are written over gRPC, as its own clients do, since its JSON gateway is slower.</summary>
internal sealed class EtcdTrio : IDecidingTrio
{
    private static readonly string[] Addresses = ["127.0.0.2", "127.0.0.3", "127.0.0.4"];

    private readonly List<Process> _processes = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public EtcdTrio(string program, string folder)
    {
        Directory.CreateDirectory(folder);
        if (Addresses.FirstOrDefault(address => StatusOf(address) is not null) is { } taken)
            throw new BenchFailure($"an etcd listens on {taken} already: end it");
        var cluster = string.Join(',', Addresses.Select(address => $"{address}=http://{address}:2380"));
        foreach (var address in Addresses)
        {
            string[] command =
            [
                "-c", "exec \"$@\" >>\"$0\" 2>&1 </dev/null", Path.Combine(folder, address + ".log"), program,
                "--name", address, "--data-dir", Path.Combine(folder, address), "--initial-cluster", cluster,
                "--listen-client-urls", $"http://{address}:2379", "--advertise-client-urls", $"http://{address}:2379",
                "--listen-peer-urls", $"http://{address}:2380", "--initial-advertise-peer-urls", $"http://{address}:2380",
            ];
            _processes.Add(Process.Start("/bin/sh", command));
            RunningNodes.Add(_processes[^1]);
        }

        Wait.Until("etcd has a leader", TimeSpan.FromMinutes(1), () => Addresses.All(address => StatusOf(address) is not null) && FindLeader() >= 0, 100);
    }

    public IEnumerable<int> ProcessIds => _processes.Select(process => process.Id);

    public int FindLeader() => Array.FindIndex(Addresses, address => StatusOf(address) is { } status
        && status.TryGetProperty("leader", out var leader) && leader.GetString() == status.GetProperty("header").GetProperty("member_id").GetString());

    public async Task<bool> CreateAsync(int node, string key, byte[] json)
    {
        var name = Encoding.UTF8.GetBytes(key);
        // A TxnRequest: if the key's revision of creation is 0, put it.
        byte[] transaction = [.. Field(1, [0x10, 1, .. Field(3, name), 0x28, 0]), .. Field(2, Field(2, [.. Field(1, name), .. Field(2, json)]))];
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{Addresses[node]}:2379/etcdserverpb.KV/Txn")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent([0, 0, 0, (byte)(transaction.Length >> 8), (byte)transaction.Length, .. transaction]),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        using var answer = await _http.SendAsync(request).ConfigureAwait(false);
        // A TxnResponse: a short header, then the field "succeeded" if it is true.
        if (await answer.Content.ReadAsByteArrayAsync().ConfigureAwait(false) is [0, _, _, _, _, 0x0A, var length, .. var rest])
            return rest.AsSpan(length) is [0x10, 1, ..];
        throw new BenchFailure($"etcd refused a write: {answer.Headers} {answer.TrailingHeaders}");
    }

    public void Dispose()
    {
        _http.Dispose();
        foreach (var process in _processes)
        {
            RunningNodes.Stop(process, "KILL");
            process.Dispose();
        }
    }

    /// <summary>A field of Protocol Buffers with bytes or a message, of less than 16 KiB.</summary>
    private static byte[] Field(int number, byte[] bytes) => bytes.Length < 128
        ? [(byte)((number << 3) | 2), (byte)bytes.Length, .. bytes]
        : [(byte)((number << 3) | 2), (byte)(bytes.Length | 128), (byte)(bytes.Length >> 7), .. bytes];

    private JsonElement? StatusOf(string address)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{address}:2379/v3/maintenance/status") { Content = new StringContent("{}") };
            using var answer = _http.Send(request);
            return answer.IsSuccessStatusCode ? JsonSerializer.Deserialize<JsonElement>(answer.Content.ReadAsStream()) : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
