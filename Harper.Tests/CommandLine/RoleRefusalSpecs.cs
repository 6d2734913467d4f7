using Harper.Host.CommandLine;
using Xunit;

namespace Harper.Tests.CommandLine;

public sealed class RoleRefusalSpecs(CommandNode fixture) : IClassFixture<CommandNode>
{
    [Fact]
    public async Task A_command_should_name_every_cause_for_which_a_role_is_refused()
    {
        const string Role = """
            {"operation": "add_role", "role": "keeper", "permission": {"data": {"tables": {
              "unicorn": {"read": true, "insert": false, "update": false, "delete": false, "attribute_permissions": []},
              "horse": {"read": true, "insert": false, "update": false, "delete": false, "attribute_permissions": [
                {"attribute_name": "horn", "read": true, "insert": false, "update": false}]}}}}}
            """;
        await fixture.Node.DoAsync("""{"operation": "create_table", "table": "horse", "primary_key": "id"}""");
        using var client = NodeClient.Connect(fixture.Target);

        var refusal = await Assert.ThrowsAsync<CommandFailure>(() => client.RunAsync(Role, TestContext.Current.CancellationToken));

        Assert.EndsWith(
            "JSON provided: Table 'data.unicorn' does not exist; data_horse: Invalid attribute 'horn' in 'attribute_permissions'",
            refusal.Message,
            StringComparison.Ordinal);
    }
}
