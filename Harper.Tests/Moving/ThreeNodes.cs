using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Moving;

internal sealed record Tally(string? Id, int Count = 0);

internal sealed record Answer(int Status, string Body, string? Session, string? Outcome);

/// <summary>A cluster whose links can be cut, for the specs of callers that move between its nodes.</summary>
public sealed class ThreeNodes : IAsyncLifetime
{
    private readonly string _prefix = Loopback.TakePrefix();

    internal CuttableLinks Links { get; } = new();

    internal LocalNode[] All { get; private set; } = [];

    internal LocalNode A => All[0];

    internal LocalNode B => All[1];

    internal LocalNode C => All[2];

    public async ValueTask InitializeAsync()
    {
        All = [.. Enumerable.Range(2, 3).Select(last => $"{_prefix}.{last}").Select(at => new LocalNode(at, ("REPLICATION_URL", CuttableLinks.UrlOf(at))))];
        foreach (var node in All) Links.Open(node.Address);
        await Task.WhenAll(All.Select(node => node.StartAndWaitAsync()));
        await A.CallAsync(new Components.Application
        {
            ["schema.graphql"] = "type Tally @table @export { id: ID @primaryKey count: Int } type Own @table(replicate: false) { id: ID @primaryKey }",
            ["config.yaml"] = "graphql: true\ngraphqlSchema:\n  files: schema.graphql\n",
        }.Deployment("tally"));
        var authorization = new { username = "admin", password = SecuredNode.Password };
        foreach (var node in All[1..]) await node.CallAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(A.Address), authorization });
        foreach (var node in All)
        {
            await Wait.UntilAsync(
                async () => (await node.CallAsync(new { operation = "cluster_members" })).GetProperty("members").EnumerateArray()
                    .Count(member => member.GetProperty("urls").GetArrayLength() > 0) == 3
                    && (await node.RunAsync(new { operation = "describe_table", table = "Tally" })).Status == 200,
                "each node knows all");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(All.Select(node => node.DisposeAsync().AsTask()));
        await Links.DisposeAsync();
    }

    internal static string NewKey() => Guid.NewGuid().ToString("N");

    internal static async Task<Answer> AskAsync(
        LocalNode node, object? body, string? session = null, string? name = null, string path = ":9925/", string method = "POST", string user = "admin")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{node.Address}{path}");
        if (body is not null) request.Content = new StringContent(body as string ?? JsonSerializer.Serialize(body), Encoding.UTF8, "application/json");
        request.Headers.Authorization = TestNode.Basic(user, SecuredNode.Password);
        if (session is not null) request.Headers.TryAddWithoutValidation("X-Harper-Session", session);
        if (name is not null) request.Headers.TryAddWithoutValidation("X-Harper-Request", name);
        using var answer = await node.Client.SendAsync(request);
        return new Answer((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(), Header("X-Harper-Session"), Header("X-Harper-Outcome"));

        string? Header(string header) => answer.Headers.TryGetValues(header, out var values) ? values.Single() : null;
    }

    /// <summary>A busy machine may keep a node behind for longer than a request waits.</summary>
    internal static async Task<Answer> AskPatientlyAsync(LocalNode node, object? body, string? session, string path = ":9925/", string method = "POST")
    {
        Answer answer = null!;
        await Wait.UntilAsync(async () => (answer = await AskAsync(node, body, session, null, path, method)).Outcome != "behind", "the node catches up");
        return answer;
    }

    internal static object Read(string key) => new { operation = "search_by_id", table = "Tally", ids = new[] { key }, get_attributes = new[] { "count" } };

    internal static object Upsert(string key, object count) => new { operation = "upsert", table = "Tally", records = new[] { new { id = key, count } } };

    /// <summary>Waits until every node has the count, and has all that any other node has.</summary>
    internal async Task UntilAllHaveAsync(string key, int count)
    {
        foreach (var session in await Task.WhenAll(All.Select(async node => (await AskAsync(node, Read(key))).Session)))
            foreach (var node in All) await AskPatientlyAsync(node, Read(key), session);
        foreach (var node in All) Assert.Equal($$"""[{"count":{{count}}}]""", (await AskAsync(node, Read(key))).Body);
    }

    internal void Isolate(LocalNode node) => Array.ForEach(All, other => Links.Cut(node.Address, other.Address));

    internal void Rejoin(LocalNode node) => Array.ForEach(All, other => Links.Mend(node.Address, other.Address));

    internal static HarperClient ClientOf(ClientWires wires, LocalNode[] nodes, Action<HarperClientOptions>? change = null)
    {
        var options = new HarperClientOptions
        {
            Urls = [.. nodes.Select(node => $"http://{node.Address}:9925")],
            Username = "admin",
            Password = SecuredNode.Password,
            ConfigureHandler = wires.Lay,
            SilenceTimeout = Wait.Deadline,
            TransactionTimeout = 3 * Wait.Deadline,
        };
        change?.Invoke(options);
        return new HarperClient(options);
    }
}

/// <summary>The connections of a client, on which a spec loses answers and makes nodes unreachable or silent.</summary>
internal sealed class ClientWires
{
    private Action? _onLoss;

    public ConcurrentDictionary<string, bool> Dead { get; } = new();

    public ConcurrentDictionary<string, bool> Silent { get; } = new();

    /// <summary>The hosts to which operations were sent.</summary>
    public ConcurrentQueue<string> Asked { get; } = new();

    /// <summary>Breaks the connection of the next named write when its success arrives.</summary>
    public void LoseNextAnswer(Action? then = null) => _onLoss = then ?? (() => { });

    public void Lay(SocketsHttpHandler handler) => handler.PlaintextStreamFilter = (context, _) =>
        context.InitialRequestMessage.RequestUri!.Host is var host && Dead.ContainsKey(host)
            ? throw new IOException("no route")
            : ValueTask.FromResult<Stream>(new Wire(this, host, context.PlaintextStream));

    private sealed class Wire(ClientWires wires, string host, Stream socket) : Stream
    {
        private volatile bool _isNamed;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (wires.Dead.ContainsKey(host)) throw new IOException("no route");
            _isNamed = buffer.Span.IndexOf("X-Harper-Request"u8) >= 0;
            if (buffer.Span.IndexOf("\"table\""u8) >= 0) wires.Asked.Enqueue(host);
            return wires.Silent.ContainsKey(host) ? default : socket.WriteAsync(buffer, cancellationToken);
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var length = await socket.ReadAsync(buffer, cancellationToken);
            if (!_isNamed || !buffer.Span[..length].StartsWith("HTTP/1.1 200"u8) || Interlocked.Exchange(ref wires._onLoss, null) is not { } then)
                return length;
            then();
            throw new IOException("the answer is lost");
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Flush()
        {
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing) socket.Dispose();
            base.Dispose(disposing);
        }
    }
}
