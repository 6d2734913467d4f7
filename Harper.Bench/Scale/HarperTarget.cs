using System.Net.Http.Headers;
using System.Text;
using Harper.Bench.Systems;

namespace Harper.Bench.Scale;

internal sealed class HarperTarget : IScaleTarget
{
    private const string Address = "127.0.0.54";
    private const int Port = 5499;
    private const long IdleBytes = 1 << 20;

    /// <summary>Longer than the interval at which a database looks for space to free.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(6);

    private readonly BenchNode _node;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public HarperTarget(SystemUnderTest system, string folder, string schema = "")
    {
        _node = new BenchNode(system, "node", Address, folder) { PostgresPort = Port };
        _node.AddApplication("uploads", ("schema.graphql", "type Upload @table @export { id: Int @primaryKey content: Blob } " + schema));
        _node.Start();
        var login = Encoding.UTF8.GetBytes($"{BenchNode.User}:{BenchNode.Password}");
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(login));
    }

    public string Name => "Harper for .NET";

    public string ConnectionString =>
        $"Host={Address};Port={Port};Database=data;Username={BenchNode.User};Password={BenchNode.Password};"
        + "Pooling=false;SSL Mode=Disable;GSS Encryption Mode=Disable;Timeout=300;Command Timeout=3600";

    public BenchNode Node => _node;

    public int ProcessId => _node.ProcessId;

    public string DataFolder => Path.Combine(_node.DataFolder, "database", "data");

    public void Upload(int id, byte[] content)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, $"http://{_node.Rest}/Upload/{id}");
        request.Content = new MultipartFormDataContent { { new ByteArrayContent(content), "content", "upload.bin" } };
        using var response = _http.Send(request);
        if (!response.IsSuccessStatusCode) throw new BenchFailure($"an upload was answered with {response.StatusCode}");
    }

    public void Maintain(bool freesSpace = true)
    {
        long before;
        do
        {
            before = ProcessTree.WrittenBytes(ProcessId);
            Thread.Sleep(freesSpace ? IdleTime : TimeSpan.FromSeconds(1));
        }
        while (ProcessTree.WrittenBytes(ProcessId) - before > IdleBytes);
    }

    public void Dispose()
    {
        _http.Dispose();
        _node.Dispose();
    }
}
