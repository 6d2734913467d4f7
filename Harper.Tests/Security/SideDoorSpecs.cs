using Harper.Host.Http;
using Harper.Tests.Support;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Harper.Tests.Security;

/// <summary>Proves that loads, logs, the files of components and the pages of applications lead no further than their caller may go.</summary>
public sealed class SideDoorSpecs
{
    [Fact]
    public async Task An_operation_that_a_role_lists_should_not_reach_the_tables_of_the_system()
    {
        await using var node = await SecuredNode.StartAsync("127.19.1.1");
        await node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        await node.DoAsync("""{"operation":"add_role","role":"loader","permission":{"super_user":false,"structure_user":true,"operations":["csv_url_load","read_audit_log"]}}""");
        await node.DoAsync($$"""{"operation":"add_user","username":"loader","password":"{{SecuredNode.Password}}","role":"loader","active":true}""");
        async Task<int> StatusAsync(string user, string body) => (await node.CallAsync(body, SecuredNode.Basic(user))).Status;

        Assert.Equal(200, await StatusAsync("loader", """{"operation":"read_audit_log","database":"data","table":"dog"}"""));
        Assert.Equal(403, await StatusAsync("loader", """{"operation":"read_audit_log","schema":"system","table":"hdb_role"}"""));
        Assert.Equal(403, await StatusAsync("loader", """{"operation":"csv_url_load","database":"system","table":"hdb_user","action":"update","csv_url":"http://127.19.1.1:9925/health"}"""));
        Assert.Equal(403, await StatusAsync("admin", """{"operation":"read_audit_log","database":"system","table":"hdb_user"}"""));
        Assert.Equal(400, await StatusAsync("admin", """{"operation":"add_role","role":"exporter","permission":{"operations":["export_to_s3"]}}"""));
    }

    [Fact]
    public async Task The_files_of_a_component_should_end_at_links_and_at_the_folder_of_git()
    {
        await using var node = await SecuredNode.StartAsync("127.19.1.2");
        using var outside = new TemporaryFolder();
        var component = Directory.CreateDirectory(Path.Combine(node.Root, "components", "shop")).FullName;
        Directory.CreateSymbolicLink(Path.Combine(component, "link"), outside.Path);
        foreach (var (file, status) in ((string, int)[])[("web/a.txt", 200), ("link/a.txt", 400), (".git/config", 400)])
            Assert.Equal(status, (await node.CallAsync($$"""{"operation":"set_component_file","project":"shop","file":"{{file}}","payload":"a"}""", SecuredNode.Basic("admin"))).Status);
        Assert.Empty(Directory.GetFiles(outside.Path));
    }

    [Theory]
    [InlineData("node:9926", null, "secret")]
    [InlineData("node:9926", "http://node:9926", "secret")]
    [InlineData("node:9925", "http://node:9926", null)]
    public void A_page_of_the_data_port_should_not_borrow_a_session_for_operations(string host, string? origin, string? session)
    {
        var request = new DefaultHttpContext().Request;
        request.Host = new HostString(host);
        request.Headers.Origin = origin;
        request.Headers.Cookie = "node:9925-hdb-session=secret";
        Assert.Equal(session, SessionCookie.Read(request));
    }
}
