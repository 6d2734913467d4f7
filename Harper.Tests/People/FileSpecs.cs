using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text;
using Harper.Client;
using Harper.Host.Security.People;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.People;

/// <summary>Files in Blob attributes, and links to them.</summary>
[Collection(nameof(TeamCluster))]
public sealed class FileSpecs(TeamCluster cluster)
{
    private const string Admin = "admin";

    private LocalNode A => cluster.Nodes[0];

    private LocalNode B => cluster.Nodes[1];

    [Theory]
    [InlineData("Photo", 0), InlineData("Photo", 100), InlineData("Photo", 1_500_000), InlineData("Contract", 300_000), InlineData("Sheet", 300_000)]
    public async Task A_file_should_come_back_from_every_node_whole_and_in_ranges(string table, int size)
    {
        var (bytes, record) = (Bytes(size), $"/{table}/whole{size}");
        Reply written = null!;
        await Wait.UntilAsync(async () => (written = await cluster.SendAsync(A, Admin, "PUT", record, Form(bytes))).Status < 500, "the table takes writes");
        var session = ("X-Harper-Session", written.Expect(204).Headers["X-Harper-Session"]);
        foreach (var node in cluster.Nodes.All)
        {
            Task<Reply> ReadAsync(string method, params (string, string)[] headers) =>
                cluster.SendAsync(node, Admin, method, $"{record}.picture", null, [session, .. headers]);
            var whole = (await ReadAsync("GET")).Expect(200);
            Assert.True(bytes.AsSpan().SequenceEqual(whole.Bytes));
            Assert.Equal(
                ("image/png", "inline; filename=\"cat.png\"; filename*=utf-8''cat.png"), (whole.Headers["Content-Type"], whole.Headers["Content-Disposition"]));
            Assert.Equal($"\"{(await ReadAsync("GET", ("Accept", "application/json")))["tag"]}\"", whole.Headers["ETag"]);
            Assert.Equal($"{size}", (await ReadAsync("HEAD")).Headers["Content-Length"]);
            (await ReadAsync("GET", ("If-None-Match", whole.Headers["ETag"]))).Expect(304);
            (await ReadAsync("GET", ("Range", $"bytes={size}-"))).Expect(416);
            if (size == 0) continue;
            var part = await ReadAsync("GET", ("Range", $"bytes={size / 3}-{size - 2}"), ("If-Range", whole.Headers["ETag"]));
            Assert.True(bytes.AsSpan((size / 3)..^1).SequenceEqual(part.Expect(206).Bytes));
        }
    }

    [Theory]
    [InlineData("Photo", "text/plain"), InlineData("Contract", "image/png")]
    public async Task A_record_should_describe_its_file_and_keep_it_when_it_is_written_back(string table, string type)
    {
        var (bytes, record) = (Bytes(20_000), $"/{table}/back");
        await Wait.UntilAsync(async () => (await cluster.SendAsync(A, Admin, "PUT", record, Form(bytes, type))).Status == 204, "the table takes writes");
        var shown = await cluster.SendAsync(A, Admin, "GET", record);
        Assert.StartsWith($$"""{"name":"cat.png","contentType":"{{type}}","size":20000,"tag":""", shown["picture"]);

        (await cluster.SendAsync(A, Admin, "PUT", record, JsonContent.Create(shown.Json))).Expect(204);
        Assert.Equal(bytes, (await cluster.SendAsync(A, Admin, "GET", $"{record}.picture")).Bytes);
        (await cluster.SendAsync(A, Admin, "PUT", $"{record}2", JsonContent.Create(shown.Json))).Expect(400);
    }

    [Fact]
    public async Task A_link_should_give_one_file_on_every_node_until_its_person_loses_the_row()
    {
        var (lea, max, bytes) = (await cluster.SignUpAsync("lea"), await cluster.SignUpAsync("max"), Bytes(50_000));
        var form = Form(bytes);
        foreach (var (name, value) in new[] { ("members", "@lea"), ("members", "@max"), ("size", "3") }) form.Add(new StringContent(value), name);
        (await cluster.SendAsync(A, lea, "PUT", "/Task/shared", form)).Expect(204);
        var (ofLea, ofMax) = (await LinkAsync(lea, "/Task/shared.picture?link"), await LinkAsync(max, "/Task/shared.picture?link"));
        foreach (var node in cluster.Nodes.All) Assert.Equal(bytes, (await cluster.SendAsync(node, null, "GET", ofMax)).Expect(200).Bytes);
        foreach (var other in new[] { ofMax.Replace("shared", "tea"), ofMax.Replace("picture", "scan"), ofMax[..^4], "/Task/shared.picture?signature" })
            (await cluster.SendAsync(B, null, "GET", other)).Expect(403);

        (await cluster.SendAsync(A, lea, "PATCH", "/Task/shared", JsonContent.Create(new { members = (string[])["@lea"] }))).Expect(204);
        await cluster.UntilAllAnswerAsync(404, null, ofMax);
        foreach (var query in new[] { "", "?download", "?link" }) (await cluster.SendAsync(A, max, "GET", $"/Task/shared.picture{query}")).Expect(404);
        (await cluster.SendAsync(A, max, "PUT", "/Task/shared.picture", Raw(Bytes(9), "image/png"))).Expect(404);
        (await cluster.SendAsync(A, max, "PATCH", "/Task/shared", Form(Bytes(9)))).Expect(403);
        await cluster.UntilAllAnswerAsync(200, null, ofLea);
        (await cluster.AskAsync(B, "sign-out", new { }, lea)).Expect(200);
        await cluster.UntilAllAnswerAsync(403, null, ofLea);
    }

    [Fact]
    public async Task A_file_should_follow_the_members_of_its_team_and_be_public_with_its_row()
    {
        var (oda, pat, form) = (await cluster.SignUpAsync("oda"), await cluster.SignUpAsync("pat"), Form(Bytes(9000)));
        Task<Reply> WriteAsync(string path, object changes) => cluster.SendAsync(A, oda, "PATCH", path, JsonContent.Create(changes));
        (await WriteAsync("/Team/home", new { members = (string[])["@oda", "@pat"] })).Expect(204);
        form.Add(new StringContent("home"), "teamId");
        (await cluster.SendAsync(A, oda, "PUT", "/Card/1", form)).Expect(204);
        var link = await LinkAsync(pat, "/Card/1.picture?link");
        await cluster.UntilAllAnswerAsync(200, null, link);

        (await WriteAsync("/Team/home", new { members = (string[])["@oda"] })).Expect(204);
        await cluster.UntilAllAnswerAsync(404, null, link);
        (await cluster.SendAsync(A, null, "GET", "/Card/1.picture")).Expect(404);
        (await WriteAsync("/Card/1", new { isOpen = true })).Expect(204);
        Assert.Equal(Bytes(9000), (await cluster.SendAsync(A, null, "GET", "/Card/1.picture")).Bytes);
        (await cluster.SendAsync(A, null, "PUT", "/Card/1.picture", Raw(Bytes(1), "image/png"))).Expect(401);
    }

    [Fact]
    public async Task A_recent_link_should_be_reused_so_that_browsers_can_cache_the_file()
    {
        const string Url = "/Photo/cached.picture?link";
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/cached", Form(Bytes(10)))).Expect(204);
        var (first, brief) = (await LinkAsync(Admin, Url), await LinkAsync(Admin, Url + "=5"));
        cluster.Clock.Move(TimeSpan.FromSeconds(1));
        Assert.Equal(first, await LinkAsync(Admin, Url));
        Assert.NotEqual(brief, await LinkAsync(Admin, Url + "=5"));

        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/cached.picture", Raw(Bytes(11), "image/png"))).Expect(204);
        (await cluster.SendAsync(A, null, "GET", await LinkAsync(Admin, Url))).Expect(200);
    }

    [Fact]
    public async Task A_link_should_end_with_its_time_its_file_and_its_key()
    {
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/brief", Form(Bytes(10)))).Expect(204);
        var key = await A.CallAsync(new { operation = "create_api_key", name = "viewer", role = "person", replicated = false });
        var (brief, lasting) = (await LinkAsync(Admin, "/Photo/brief.picture?link=1"), await LinkAsync(Admin, "/Photo/brief.picture?link"));
        var ofKey = await LinkAsync($"{key.GetProperty("key")}", "/Photo/brief.picture?link");
        cluster.Clock.Move(TimeSpan.FromSeconds(1));

        (await cluster.SendAsync(A, null, "GET", brief)).Expect(403, "expired");
        (await cluster.SendAsync(B, null, "GET", lasting)).Expect(200);
        (await cluster.SendAsync(A, null, "GET", ofKey)).Expect(200);
        await A.CallAsync(new { operation = "drop_api_key", name = "viewer", replicated = false });
        (await cluster.SendAsync(A, null, "GET", ofKey)).Expect(403);
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/brief.picture", Raw(Bytes(11), "image/png"))).Expect(204);
        (await cluster.SendAsync(A, null, "GET", lasting)).Expect(404);
        (await cluster.SendAsync(A, Admin, "GET", "/Photo/brief.picture?link=0")).Expect(400);
        Assert.DoesNotContain("secret", $"{await A.CallAsync(new { operation = "sql", sql = "SELECT * FROM hdb_access.link_key" })}");
    }

    [Fact]
    public async Task The_rights_of_an_attribute_should_hold_for_its_file()
    {
        var ned = await cluster.SignUpAsync("ned");
        (await cluster.SendAsync(A, Admin, "PUT", "/Task/closed", JsonContent.Create(new { members = (string[])["@ned"] }))).Expect(204);
        (await cluster.SendAsync(A, Admin, "PUT", "/Task/closed.scan", Raw(Bytes(9), "image/png"))).Expect(204);

        foreach (var query in new[] { "", "?download", "?link" })
            Assert.NotEqual(200, (await cluster.SendAsync(A, ned, "GET", $"/Task/closed.scan{query}")).Status);
        (await cluster.SendAsync(A, ned, "PUT", "/Task/closed.scan", Raw(Bytes(9), "image/png"))).Expect(403);
        (await cluster.SendAsync(A, ned, "PATCH", "/Task/closed", Form(Bytes(9), attribute: "scan"))).Expect(403);
        (await cluster.SendAsync(A, ned, "PUT", "/Task/closed.picture", Raw(Bytes(9), "image/png"))).Expect(204);
    }

    [Theory]
    [InlineData("audio/wav", "sandbox allow-same-origin"), InlineData("video/mp4", "sandbox allow-same-origin"), InlineData("video/x+xml", "sandbox")]
    public async Task Only_sound_and_video_should_keep_their_origin(string type, string policy)
    {
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/media", JsonContent.Create(new { }))).Expect(204);
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/media.picture", Raw(Bytes(100), type))).Expect(204);

        Assert.Equal(policy, (await cluster.SendAsync(A, Admin, "GET", "/Photo/media.picture")).Expect(200).Headers["Content-Security-Policy"]);
    }

    [Theory]
    [InlineData("text/html"), InlineData("image/svg+xml")]
    public async Task A_page_should_never_run_and_its_name_should_stay_text(string type)
    {
        const string Name = "../ü \"x\";\r\nSet-Cookie: <b>%41.html";
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/page", JsonContent.Create(new { }))).Expect(204);
        (await cluster.SendAsync(A, Admin, "PUT", $"/Photo/page.picture?filename={Uri.EscapeDataString(Name)}", Raw(Bytes(9000), type))).Expect(204);

        foreach (var path in new[] { "/Photo/page", "/Seen/page" })
        {
            Assert.Equal(Name, (await cluster.SendAsync(A, Admin, "GET", path)).Expect(200).Json.GetProperty("picture").GetProperty("name").GetString());
            var headers = (await cluster.SendAsync(A, Admin, "GET", $"{path}.picture")).Expect(200).Headers;
            Assert.Equal(
                [type, "sandbox", "nosniff", $"attachment; filename=\"_.__ _x____Set-Cookie_ _b__41.html\"; filename*=utf-8''{Uri.EscapeDataString(Name)}"],
                ((string[])["Content-Type", "Content-Security-Policy", "X-Content-Type-Options", "Content-Disposition"]).Select(name => headers[name]));
            (await cluster.SendAsync(A, Admin, "GET", $"{path}.picture", null, ("Sec-Fetch-Dest", "script"))).Expect(403);
        }

        var picture = new { contentType = type, base64 = "AQID" };
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/json", JsonContent.Create(new { picture }))).Expect(204);
        Assert.Equal("sandbox", (await cluster.SendAsync(A, Admin, "GET", "/Seen/json.picture")).Expect(200).Headers["Content-Security-Policy"]);
        var stranger = await cluster.SendAsync(A, null, "GET", "/Photo/page.picture", null, ("Accept", "image/avif,*/*;q=0.8"));
        Assert.DoesNotContain("WWW-Authenticate", stranger.Expect(401).Headers.Keys);
    }

    [Fact]
    public async Task A_class_should_refuse_the_links_and_uploads_that_it_only_passes_on()
    {
        (await cluster.SendAsync(A, Admin, "PUT", "/Seen/classy", Form(Bytes(7)))).Expect(204);
        (await cluster.SendAsync(A, Admin, "GET", "/Seen/classy.picture?link")).Expect(400, "gives no links");
        (await cluster.SendAsync(A, Admin, "PUT", "/Owned/classy", Form(Bytes(8)))).Expect(400, "takes no uploads");
        (await cluster.SendAsync(A, Admin, "PUT", "/Owned/classy.picture", Raw(Bytes(8), "image/png"))).Expect(400, "takes no uploads");

        Assert.Equal(Bytes(7), (await cluster.SendAsync(A, null, "GET", await LinkAsync(Admin, "/Owned/classy.picture?link"))).Bytes);
        (await cluster.SendAsync(A, Admin, "PUT", "/Owned/other", JsonContent.Create(new { data = "a record" }))).Expect(204);
    }

    [Fact]
    public async Task Blobs_and_keys_that_were_written_as_JSON_should_answer_as_before()
    {
        var picture = new { contentType = "image/png", base64 = "AQID" };
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/old", JsonContent.Create(new { picture }))).Expect(204);
        (await cluster.SendAsync(A, Admin, "GET", "/Photo/old.picture")).Expect(200, "Blobs that are not of type text");
        Assert.Equal([1, 2, 3], (await cluster.SendAsync(A, Admin, "GET", "/Photo/old.picture", null, ("Accept", "image/png"))).Bytes);
        Assert.Equal([1, 2, 3], (await cluster.SendAsync(A, Admin, "GET", "/Photo/old.picture?download")).Bytes);

        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/old.picture", JsonContent.Create(new { title = "a key with a dot" }))).Expect(204);
        (await cluster.SendAsync(A, Admin, "GET", "/Photo/old.picture")).Expect(200, "a key with a dot");
    }

    [Fact]
    public async Task An_upload_that_is_too_large_misplaced_or_overtaken_should_change_nothing()
    {
        var waits = ("Expect", "100-continue");
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/kept", Form(Bytes(5)))).Expect(204);
        var tag = (await cluster.SendAsync(A, Admin, "HEAD", "/Photo/kept.picture")).Headers["ETag"];
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/kept.picture", Raw(new byte[TeamCluster.MostFileBytes + 1], "image/png"), waits))
            .Expect(413, "http.maxFileSize");
        (await cluster.SendAsync(A, Admin, "PUT", "/Contract/large", Form(new byte[10 << 20]), waits)).Expect(413, "the cluster decides");
        (await cluster.SendAsync(A, Admin, "PUT", "/Sheet/large", Form(new byte[10 << 20]), waits)).Expect(413, "spread record");
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/none.picture", Raw(Bytes(1), "image/png"))).Expect(404, "create it first");
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/kept", Form(Bytes(1), attribute: "title"))).Expect(400, "declare it as Blob");
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/kept.picture", Raw(Bytes(1), "image/png"), ("If-None-Match", "*"))).Expect(412);
        foreach (var broken in new[] { "", "--b", "--b\r\n\r\n\r\n--b--", "--b\r\nContent-Disposition: form-data; name=title\r\n\r\ncut" })
            (await cluster.SendAsync(A, Admin, "PUT", "/Photo/kept", Raw(Encoding.UTF8.GetBytes(broken), "multipart/form-data; boundary=b"))).Expect(400);

        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/kept.picture", Raw(Bytes(2), "image/png"), ("If-Match", tag))).Expect(204);
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/kept.picture", Raw(Bytes(3), "image/png"), ("If-Match", tag))).Expect(412);
    }

    [Fact]
    public async Task The_client_of_CSharp_should_write_keep_and_read_files()
    {
        var (cancellation, bytes) = (TestContext.Current.CancellationToken, Bytes(600_000));
        using var client = new HarperClient($"http://{A.Address}:9925", Admin, SecuredNode.Password);
        var photos = client.Table<Photo>();
        await photos.UpsertAsync(new Photo("small", "Note", new HarperFile("ü.txt", "text/plain", "hello"u8.ToArray())), cancellation);
        (await cluster.SendAsync(A, Admin, "GET", "/Photo/small.picture")).Expect(200, "hello");
        (await cluster.SendAsync(A, Admin, "PUT", "/Photo/large", Form(bytes))).Expect(204);

        await photos.UpsertAsync((await photos.GetAsync("large", cancellation))! with { Title = "Cat" }, cancellation);
        using var read = new MemoryStream();
        var file = await photos.ReadFileAsync("large", photo => photo.Picture, read, cancellation);
        Assert.True(bytes.AsSpan().SequenceEqual(read.ToArray()));
        Assert.Equal(("cat.png", "image/png", 600_000L), (file.Name, file.ContentType, file.Size));
        Assert.Equal("ü.txt", (await photos.GetAsync("small", cancellation))!.Picture!.Name);
        Assert.Equal(404, (await Assert.ThrowsAsync<HarperException>(() => photos.ReadFileAsync("none", photo => photo.Picture, read, cancellation))).Status);
    }

    private static byte[] Bytes(int size)
    {
        var bytes = new byte[size];
        new Random(size).NextBytes(bytes);
        return bytes;
    }

    private static ByteArrayContent Raw(byte[] bytes, string type) => new(bytes) { Headers = { ContentType = MediaTypeHeaderValue.Parse(type) } };

    private static MultipartFormDataContent Form(byte[] bytes, string type = "image/png", string attribute = "picture") =>
        new() { { Raw(bytes, type), attribute, "cat.png" } };

    /// <summary>The first link creates the key of all links, for which another node waits only two seconds.</summary>
    private async Task<string> LinkAsync(string token, string path)
    {
        var url = (await cluster.SendAsync(A, token, "GET", path)).Expect(200)["url"];
        await Wait.UntilAsync(() => cluster.Nodes.All.All(HasKey), "every node has the key of links");
        return url;

        static bool HasKey(LocalNode node) => new AccessDatabase(node.Databases).Scan<object>(AccessDatabase.LinkKeys).Any();
    }

    public sealed record Photo(string Id, string? Title, HarperFile? Picture);
}
