using System.Text.Json;
using Harper.Host;
using Harper.Tests.Host;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Security;

/// <summary>Proves that no name, however long or odd, makes the node fail, before or after a log-in.</summary>
[Slow]
public sealed class OddNameSpecs(KennelNode kennel) : IClassFixture<KennelNode>
{
    private static readonly string Long = new('n', 4000);

    private static readonly string[] Names = [Long, new('犬', 700), new('犬', 250), new('\u0001', 1000), "a\0b", "../up", " "];

    /// <summary>Each call with <c>#</c> in the place of a name.</summary>
    private static readonly string[] Calls =
    [
        """{"operation":"alter_user","username":#,"active":true}""", """{"operation":"alter_user","username":"bob","role":#}""",
        """{"operation":"drop_user","username":#}""", """{"operation":"add_user","username":"new","password":"a","role":#,"active":true}""",
        """{"operation":"add_role","role":#,"permission":{}}""", """{"operation":"alter_role","id":#,"permission":{}}""",
        """{"operation":"drop_role","id":#}""", """{"operation":"add_role","role":"new","permission":{#:{}}}""",
        """{"operation":"user_info","impersonate":{"username":#}}""", """{"operation":"user_info","impersonate":{"role_name":#}}""",
        """{"operation":"get_status","id":#}""", """{"operation":"clear_status","id":#}""", """{"operation":"get_job","id":#}""",
        """{"operation":"add_certificate","name":#,"is_authority":true,"certificate":PEM}""", """{"operation":"remove_certificate","name":#}""",
        """{"operation":"get_ssh_key","name":#}""", """{"operation":"delete_ssh_key","name":#}""",
        """{"operation":"get_deployment","deployment_id":#}""", """{"operation":"get_deployment_payload","deployment_id":#}""",
        """{"operation":"get_component_file","project":#,"file":"a"}""", """{"operation":"cancel_job","id":#}""",
        """{"operation":"drop_component","project":#}""", """{"operation":"get_analytics","metric":#}""", """{"operation":"describe_metric","metric":#}""",
        """{"operation":"create_database","database":#}""", """{"operation":"create_table","table":#,"primary_key":"id"}""",
        """{"operation":"table_digest","table":#}""", """{"operation":"create_backup","database":#}""",
        """{"operation":"read_audit_log","database":"data","table":"Dog","search_type":"hash_value","search_values":[#]}""",
    ];

    [Fact]
    public async Task A_name_that_no_user_can_have_should_fail_the_log_in_like_any_other()
    {
        Assert.Equal(401, (await kennel.AskAsync("GET /Dog/", Long)).Status);
        Assert.Equal(401, (await kennel.Node.CallAsync("""{"operation":"user_info"}""", SecuredNode.Basic(Names[1]))).Status);
        foreach (var operation in (string[])["login", "create_authentication_tokens"])
            Assert.Equal(401, (await kennel.Node.CallAsync($$"""{"operation":"{{operation}}","username":"{{Long}}","password":"a"}""", null)).Status);
    }

    [Fact]
    public async Task No_name_in_an_operation_should_be_a_fault_of_the_node()
    {
        var pem = JsonSerializer.Serialize(new TestAuthority().Pem);
        var failed = new List<string>();
        foreach (var call in Calls)
            foreach (var name in Names)
            {
                var body = call.Replace("#", JsonSerializer.Serialize(name), StringComparison.Ordinal).Replace(":PEM", ":" + pem, StringComparison.Ordinal);
                if (await kennel.Node.CallAsync(body, SecuredNode.Basic("admin")) is { Status: >= 500 })
                    failed.Add($"{call} with {name.Length} of {(int)name[0]}");
            }
        Assert.True(failed.Count == 0, string.Join('\n', failed));
    }

    [Fact]
    public async Task A_first_administrator_whose_name_is_too_long_should_stop_the_start_with_a_reason()
    {
        var refused = await Assert.ThrowsAsync<HostStartException>(() => SecuredNode.StartAsync(Loopback.TakePrefix() + ".2", ("HDB_ADMIN_USERNAME", Long)));
        Assert.Contains("HDB_ADMIN_USERNAME", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"username":"","password":"a"}""", "'username' is not allowed to be empty")]
    [InlineData("""{"username":"admin","password":""}""", "'password' is not allowed to be empty")]
    public async Task Tokens_for_an_empty_name_or_password_should_be_a_mistake_in_the_request(string fields, string error)
    {
        var answer = await kennel.Node.CallAsync("""{"operation":"create_authentication_tokens",""" + fields[1..], null);
        Assert.Equal((400, error), (answer.Status, answer.Error));
    }
}
