using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Peers;
using Harper.Core.Identity;
using Harper.Core.Wire.Control;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.V5;

/// <summary>Rows with blobs from v5 and to v5: pieces with the transfer that they belong to, before or after the record (rule 24).</summary>
[Slow]
public sealed class V5BlobSpecs : ClusterSpecBase
{
    private const string V5 = "127.0.0.5", Second = "127.0.0.6", Here = "127.0.0.9";

    [Fact]
    public async Task Contents_should_come_from_v5_be_read_here_and_go_on_to_v5_in_copies_and_streams()
    {
        var (source, node) = await StreamingAsync();

        await SendAsync(source, 2, "1f", "abc", "def");
        await Wait.UntilAsync(() => node.Has("dog", 2), "the row is here once its content is");
        Assert.Equal("abcdef", await PictureAsync(node, 2));

        var target = new V5Node(Second);
        await using var dialled = new V5Receiving(target, new NodeName(Here), await Network.DialAsync(Second, Here));
        await dialled.AskAsync(0);
        await UntilContentAsync(dialled, target, 2, "abcdef");

        await SendAsync(source, 3, "20", "later");
        await UntilContentAsync(dialled, target, 3, "later");

        // Content that v5 cannot read is counted, and its row comes all the same.
        await SendAsync(source, 4, "21");
        await source.Subscribed.Single().SendAsync(new ControlFrame.BlobChunk("21", null, true, "Error: ENOENT", default, ErrorCode: "ENOENT"));
        await Wait.UntilAsync(
            async () => node.Has("dog", 4) && (await node.CallAsync(new { operation = "cluster_status" })).GetRawText() is var status
                && ((string[])["\"blobReplicationFailures\":1", "lastBlobFailure", "lastLiveness"]).All(status.Contains),
            "the status shows the failure");
        Assert.Equal(0, node.Databases.Find(DatabaseName.Data)!.Engine.Statistics.QuarantinedTransactions);
        var end = node.Databases.Find(DatabaseName.Data)!.LogEnd;
        await node.InsertAsync("dog", 5, "after");
        await Wait.UntilAsync(() => dialled.Cursor > end, "v5 passes the content that is missing");
    }

    [Fact]
    public async Task One_transfer_should_serve_all_records_that_name_its_file()
    {
        var (source, node) = await StreamingAsync();
        foreach (var key in (int[])[2, 2, 3]) await SendAsync(source, key, "1f");
        source.Put("dog", 9, new JsonObject { ["id"] = 9 });
        await Wait.UntilAsync(() => node.Has("dog", 9), "the records wait");

        // The last record was read while the file was being sent, and leaves after its end.
        source.Log(Row(source, 4, "1f") with { Pieces = () => [Piece("1f", "abc", true, "7")] });
        await Wait.UntilAsync(() => node.Has("dog", 4), "all are here");
        for (var key = 2; key <= 4; key++) Assert.Equal("abc", await PictureAsync(node, key));
    }

    [Fact]
    public async Task A_content_that_v5_cannot_read_yet_should_be_asked_for_again()
    {
        var (source, node) = await StreamingAsync();
        var reads = 0;
        var pending = new ControlFrame.BlobChunk("1f", null, true, "BlobReadError: pending", default) { ErrorStatus = 503 };
        source.Log(Row(source, 2, "1f") with { Pieces = () => [reads++ == 0 ? pending : Piece("1f", "abc", true, "7")] });
        source.Put("dog", 3, new JsonObject { ["id"] = 3 });
        await Wait.UntilAsync(() => node.Has("dog", 2) && node.Has("dog", 3), "the rows are here");
        Assert.Equal((2, 1), (reads, source.Copies));
        Assert.Equal("abc", await PictureAsync(node, 2));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stream_that_begins_anew_within_a_content_should_finish_it_or_end_the_socket(bool isInTime)
    {
        var (source, node) = await StreamingAsync(new(Here) { Connections = isInTime ? null : Impatient });
        var (target, disk) = (new V5Node(Second), new TaskCompletionSource());
        await using var dialled = new V5Receiving(target, new NodeName(Here), await Network.DialAsync(Second, Here)) { Disk = disk.Task };
        await dialled.AskAsync(0);
        await Wait.UntilAsync(() => dialled.Cursor > 0, "v5 has its copy");

        await SendAsync(source, 2, "1f", [.. Enumerable.Repeat(new string('x', 1 << 16), 64)]);
        await Wait.UntilAsync(() => dialled.All<ControlFrame.BlobChunk>().Any(), "the content has begun");
        await dialled.SendAsync(new ControlFrame.SubscriptionUpdate([new NodeName("new")], []));
        await node.InsertAsync("dog", 3, "after");
        if (!isInTime)
        {
            await Wait.UntilAsync(() => node.Board.All.Any(peer => peer.Databases.Values.Any(IsCut)), "the socket ends, and says why");
            disk.SetResult();
            return;
        }

        disk.SetResult();
        await Wait.UntilAsync(() => dialled.Cursor >= node.Databases.Find(DatabaseName.Data)!.Engine.Positions.Head, "the same socket goes on");
        Assert.Equal(64 << 16, Assert.Single(dialled.Contents.Select(content => content.Length).Distinct()));
    }

    [Fact]
    public async Task A_copy_from_v5_should_bring_contents_that_come_twice_or_after_its_end_and_each_go_on_by_itself()
    {
        var source = new V5Node(V5).Listen(Network);
        Add(1, "1f", Piece("1f", "abc", false, "7"), Piece("1f", "def", true, "7"));
        Add(2, "1f", Piece("1f", "abc", false, "8"), Piece("1f", "def", true, "8"));
        Add(3, "20", Piece("20", "la", false, "9"));
        var node = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data"] }.With(V5, Second));
        await Wait.UntilAsync(() => node.Has("dog", 2) && node.Databases.Find(DatabaseName.Data)!.Engine.Positions.Copy is null, "the copy has ended");
        var engine = node.Databases.Find(DatabaseName.Data)!.Engine;
        Assert.Empty(engine.Positions.Cursors);

        // The waiting record is no lag, and keeps only its own database from being settled.
        await Wait.UntilAsync(() => IsInStep(DatabaseName.System), "v5 is in step for other databases");
        Assert.False(IsInStep(DatabaseName.Data));

        await source.Subscribed.Single().SendAsync(Piece("20", "te", true, "9"));
        await Wait.UntilAsync(() => node.Has("dog", 3) && engine.Positions.Cursors.ContainsKey(source.Name), "the last row and the position are here");
        await Wait.UntilAsync(() => IsInStep(DatabaseName.Data), "v5 is in step");
        Assert.Equal("abcdef abcdef late", $"{await PictureAsync(node, 1)} {await PictureAsync(node, 2)} {await PictureAsync(node, 3)}");
        Assert.Equal(0, engine.Statistics.QuarantinedTransactions);

        // Under one name v5 would keep one file for the two equal contents, and delete it with either row.
        await using var dialled = new V5Receiving(new V5Node(Second), new NodeName(Here), await Network.DialAsync(Second, Here));
        await dialled.AskAsync(0);
        await Wait.UntilAsync(() => dialled.All<ControlFrame.CopyComplete>().Any(), "the rows are copied on");
        Assert.Equal(3, dialled.All<ControlFrame.BlobChunk>().DistinctBy(chunk => chunk.FileId).Count());

        bool IsInStep(DatabaseName database) => node.Board.Find(source.Name)!.Presence.For(database).InStep;

        void Add(int key, string file, params ControlFrame.BlobChunk[] pieces) => source.RowsWithBlobs.Add((Row(source, key, file), pieces));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_row_whose_content_comes_after_the_copy_should_reach_a_node_that_copied_from_here_meanwhile(bool isAway, bool restarts)
    {
        var source = new V5Node(V5).Listen(Network);
        source.Put("dog", 1, new JsonObject { ["id"] = 1 });
        source.RowsWithBlobs.Add((Row(source, 2, "20"), [Piece("20", "la", false, "9")]));
        var node = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data"] }.With(V5, Second));
        await Wait.UntilAsync(() => node.Has("dog", 1) && node.Databases.Find(DatabaseName.Data)!.Engine.Positions.Copy is null, "the copy has ended");
        var behind = await StartAsync(new ClusterNodeOptions(Second) { IsBrisk = true, Network = Network, Databases = ["data"] }.With(Here));
        await Wait.UntilAsync(() => node.Databases.Find(DatabaseName.Data)!.Engine.Positions.Confirmed.ContainsKey(new NodeName(Second)), "it is copied on");
        if (isAway) await behind.DisposeAsync();

        await source.Subscribed.Single().SendAsync(Piece("20", "te", true, "9"));
        await Wait.UntilAsync(() => node.Databases.Find(DatabaseName.Data)!.Engine.Positions.Cursors.ContainsKey(source.Name), "the late row is stored");
        if (restarts) await RestartAsync(node);
        if (isAway) behind = await RestartAsync(behind);

        await Wait.UntilAsync(() => behind.Has("dog", 2), "the late row follows");
        Assert.Equal("late", await PictureAsync(behind, 2));
    }

    private async Task<(V5Node Source, ClusterNode Node)> StreamingAsync(ClusterNodeOptions? options = null)
    {
        var source = new V5Node(V5).Listen(Network);
        source.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync(((options ?? new(Here)) with { IsBrisk = true, Network = Network, Databases = ["data"] }).With(V5, Second));
        await Wait.UntilAsync(() => node.Has("dog", 1) && node.Connected.Contains(V5), "the copy is here");
        return (source, node);
    }

    private static PeerConnections Impatient(ConnectionServices services) => new(
        receiving => ReceivingConnectionActor.Props(services, receiving),
        sending => SendingConnectionActor.Props(services with { Settings = services.Settings with { ProgressDeadlineOfOriginals = TimeSpan.FromMilliseconds(50) } }, sending));

    private static bool IsCut(DatabaseConnectionStatus link) => link.Sending is { Connected: false, LastError: "blobs were left unfinished: the peer takes them too slowly" };

    private static ControlFrame.BlobChunk Piece(string file, string text, bool isLast, string transfer) => new(file, null, isLast, null, Encoding.ASCII.GetBytes(text), TransferId: transfer);

    private static V5Change Row(V5Node source, int key, string file) => new(source.Tick(), source.Name, source.Table("dog"), V5Node.KeyOf(key), 0x2011, null) { Raw = Record(key, file) };

    private static async Task SendAsync(V5Node source, int key, string file, params string[] pieces)
    {
        var socket = source.Subscribed.Single();
        source.Log(Row(source, key, file));
        for (var i = 0; i < pieces.Length; i++)
            await socket.SendAsync(Piece(file, pieces[i], i == pieces.Length - 1, "7"));
    }

    /// <summary>The record names a file, and what came for that file is the content.</summary>
    private static Task UntilContentAsync(V5Receiving socket, V5Node target, int key, string expected) => Wait.UntilAsync(
        () => target.Row("dog", key) is { } row && row.ContainsKey("pic") && socket.Contents.Contains(expected),
        $"v5 has row {key} and its content", seen: () => string.Join(", ", socket.Contents));

    private static async Task<string?> PictureAsync(ClusterNode node, int id)
    {
        var rows = await node.CallAsync(new { operation = "search_by_id", database = "data", table = "dog", ids = new[] { id }, get_attributes = new[] { "*" } });
        return rows[0].GetProperty("pic").GetString();
    }

    /// <summary><c>{id, pic}</c>, named in place; the blob as a copy of v5 writes it, with its transfer among the properties.</summary>
    private static byte[] Record(int key, string file)
    {
        byte[] blob =
        [
            0x93, 0xDE, 0, 2, 0xA4, .. "type"u8, 0xAA, .. "text/plain"u8, 0xB5, .. "replicationTransferId"u8, 7, 0, (byte)(0xA0 + file.Length), .. Encoding.ASCII.GetBytes(file),
        ];
        return [0xD4, 0x72, 0x7F, 0x92, 0xA2, .. "id"u8, 0xA3, .. "pic"u8, (byte)key, 0xC7, (byte)blob.Length, 0x0B, .. blob];
    }
}
