using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>The steps that the specs of privileges share.</summary>
internal static class PrivilegeSteps
{
    public const string AllGrants =
        """ "read": true, "insert": true, "update": true, "delete": true, "attribute_permissions": [] """;

    public static async Task<PgProbe> AdminAsync(LocalNode node, string sql)
    {
        var admin = await PgProbe.LogInAsync(node.Address);
        await RunAsync(admin, sql);
        return admin;
    }

    /// <summary>Adds a user and a role of the same name, and logs in.</summary>
    public static async Task<PgProbe> NewUserAsync(LocalNode node, string name, string permission)
    {
        const string password = SecuredNode.Password;
        await node.CallAsync($$"""{"operation": "add_role", "role": "{{name}}", "permission": {{permission}} }""");
        await node.CallAsync(new { operation = "add_user", role = name, username = name, password, active = true });
        return await PgProbe.LogInAsync(node.Address, name);
    }

    public static string GrantsOn(string table, string more = "") =>
        $$"""{"data": {"tables": {"{{table}}": { {{AllGrants}} {{more}} } } } }""";

    public static async Task RunAsync(PgProbe probe, string sql) =>
        Assert.False((await probe.AskAsync(sql)).Contains("error "), $"{sql}: {probe.Complaint}");

    public static async Task FailsAsync(PgProbe probe, string sql, string state = "42501")
    {
        var answer = await probe.AskAsync(sql);
        Assert.True(answer.Contains($"error {state}"), $"{sql}: {answer} {probe.Complaint}");
    }
}
