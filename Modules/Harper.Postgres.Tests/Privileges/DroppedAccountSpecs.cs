using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PrivilegeSteps;

namespace Harper.Tests.Postgres;

/// <summary>A new user or role inherits nothing from a dropped one of the same name.</summary>
public sealed class DroppedAccountSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private readonly LocalNode _node = kennel.Node;

    [Theory]
    [InlineData("bob", false)]
    [InlineData("bea", true)]
    public async Task Grants_and_ownership_should_end_with_their_user(string name, bool replicated)
    {
        const string Builder = """{"structure_user": ["data"]}""";
        using var first = await NewUserAsync(_node, name, Builder);
        using var admin = await AdminAsync(_node, $"""
            CREATE FUNCTION {name}_pin() RETURNS int RETURN 7;
            REVOKE ALL ON FUNCTION {name}_pin FROM PUBLIC; GRANT EXECUTE ON FUNCTION {name}_pin TO {name}
            """);
        await RunAsync(first, $"""
            CREATE FUNCTION {name}_own() RETURNS int SECURITY DEFINER RETURN 1;
            CREATE MATERIALIZED VIEW {name}_view AS SELECT 1 AS n; SELECT {name}_pin()
            """);
        await DropAsync(name, replicated);
        using var second = await NewUserAsync(_node, name, Builder);
        await FailsAsync(second, $"SELECT {name}_pin()");
        await FailsAsync(second, $"DROP FUNCTION {name}_own");
        await FailsAsync(admin, $"SELECT {name}_own()");
        await FailsAsync(admin, $"REFRESH MATERIALIZED VIEW {name}_view");
        await RunAsync(admin, $"ALTER FUNCTION {name}_own OWNER TO {name}");
        Assert.Equal("1|1", await admin.RowsAsync($"SELECT {name}_own(), n FROM {name}_view"));
    }

    [Fact]
    public async Task A_permissive_policy_should_end_with_its_role()
    {
        using var admin = await AdminAsync(_node, "CREATE TABLE memo (id int); INSERT INTO memo VALUES (1), (2)");
        using var first = await NewUserAsync(_node, "clerk", GrantsOn("memo"));
        using var other = await NewUserAsync(_node, "other", GrantsOn("memo"));
        await RunAsync(admin, """
            ALTER TABLE memo ENABLE ROW LEVEL SECURITY;
            CREATE POLICY one ON memo TO clerk USING (id = 1); CREATE POLICY two ON memo TO clerk, other USING (id = 2)
            """);
        await DropAsync("clerk", replicated: false);
        using var second = await NewUserAsync(_node, "clerk", GrantsOn("memo"));
        Assert.Equal("0", await second.RowsAsync("SELECT count(*) FROM memo"));
        Assert.Equal("2", await other.RowsAsync("TABLE memo"));
    }

    private async Task DropAsync(string name, bool replicated)
    {
        await _node.CallAsync(new { operation = "drop_user", username = name, replicated });
        await _node.CallAsync(new { operation = "drop_role", id = name, replicated });
    }
}
