using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PrivilegeSteps;

namespace Harper.Tests.Postgres;

public sealed class UserPrivilegeSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private readonly LocalNode _node = kennel.Node;

    [Fact]
    public async Task NOTIFY_should_need_a_write_in_the_list_of_operations()
    {
        using var reader = await NewUserAsync(_node, "reader", Listing("read_only"));
        using var writer = await NewUserAsync(_node, "writer", Listing("standard_user"));
        await FailsAsync(reader, "NOTIFY news");
        await FailsAsync(reader, "SELECT pg_notify('news', '')");
        await RunAsync(writer, "NOTIFY news");

        static string Listing(string group) => $$"""{"operations": ["{{group}}"], {{GrantsOn("dog")[1..]}}""";
    }

    [Fact]
    public async Task Has_function_privilege_should_take_a_user()
    {
        using var ann = await NewUserAsync(_node, "ann", GrantsOn("dog"));
        using var admin = await AdminAsync(
            _node, "CREATE FUNCTION f() RETURNS int RETURN 1; REVOKE ALL ON FUNCTION f FROM PUBLIC");
        const string Query = """
            SELECT has_function_privilege('ann', 'f()', 'execute'), has_function_privilege('public', 'f()', 'EXECUTE'),
                has_function_privilege('admin', oid, 'execute'),
                has_function_privilege('ann', 'f()', 'execute with grant option')
            FROM pg_proc WHERE proname = 'f'
            """;
        await RunAsync(admin, Query);
        Assert.Equal("f|f|t|f", await admin.RowsAsync(Query));
        await RunAsync(admin, "GRANT EXECUTE ON FUNCTION f TO ann");
        Assert.Equal("t|f|t|f", await ann.RowsAsync(Query));
        await FailsAsync(admin, "SELECT has_function_privilege('nobody', 'f()', 'execute')", "42704");
        await FailsAsync(admin, "SELECT has_function_privilege('ann', 'f()', 'select')", "22023");
    }

    [Fact]
    public async Task An_application_name_should_lose_its_control_characters()
    {
        using var admin = await AdminAsync(_node, "SET application_name = 'a\nb\u001b[0m'");
        var name = await admin.RowsAsync("SELECT application_name FROM pg_stat_activity WHERE pid = pg_backend_pid()");
        Assert.Equal("a?b?[0m", name);
    }

    [Theory]
    [InlineData("brief", "a", true)]
    [InlineData("common", "password123", true)]
    [InlineData("margarete", "Margarete1!", true)]
    [InlineData("careful", "maple tram under glass", false)]
    public async Task A_weak_password_should_be_accepted_with_a_warning(string username, string password, bool isWeak)
    {
        foreach (var operation in (string[])["add_user", "alter_user"])
        {
            var answer = await _node.CallAsync(new { operation, username, password, role = "super_user", active = true });
            Assert.Equal(isWeak, answer.TryGetProperty("warning", out _));
        }

        Assert.Equal(200, (await _node.RunAsync(new { operation = "user_info" }, username, password)).Status);
    }
}
