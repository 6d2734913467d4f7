using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class ClusterStatementCacheSpecs
{
    private const string Note = "SELECT * FROM note WHERE book = 1 AND page = 1";

    [Fact]
    public async Task A_cached_statement_should_follow_DDL_privileges_and_policies_from_another_node()
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode there = NodeOf(1), here = NodeOf(2), third = NodeOf(3);
        await Task.WhenAll(there.StartAndWaitAsync(), here.StartAndWaitAsync(), third.StartAndWaitAsync());
        await Voters.JoinAsync([there, here, third]);
        using var admin = await LogInAsync(there.Address);
        await admin.AskAsync("CREATE TABLE note (book int, page int, owner text, PRIMARY KEY (book, page)); INSERT INTO note VALUES (1, 1, 'ann')");
        await SetRoleAsync("add_role", "true");
        foreach (var username in (string[])["ann", "bob"])
            await there.CallAsync(new { operation = "add_user", role = "reader", username, password = SecuredNode.Password, active = true });
        await Wait.UntilAsync(async () => (await here.CallAsync(new { operation = "list_users" })).ToString().Contains("bob"), "the users arrive");
        using PgProbe ann = await LogInAsync(here.Address, "ann"), bob = await LogInAsync(here.Address, "bob");
        await ExpectAsync(bob, "1|1|ann");

        await admin.AskAsync("ALTER TABLE note ADD size int DEFAULT 3");
        await ExpectAsync(bob, "1|1|ann|3");

        await SetRoleAsync("alter_role", """true, "rows": {"read": "owner = $user"}""");
        await Wait.UntilAsync(async () => await bob.RowsAsync(Note) == "", "the policy arrives");
        await ExpectAsync(ann, "1|1|ann|3");
        await ExpectAsync(bob, "");

        await SetRoleAsync("alter_role", "false");
        await Wait.UntilAsync(async () => (await ann.AskAsync(Note)).Contains("42501"), "the privilege is revoked");

        LocalNode NodeOf(int number) =>
            new($"{prefix}.{number}", ("POSTGRES_PORT", "5432"), ("REPLICATION_USERSFROMPEERS", "true"), ("REPLICATION_USERSTOPEERS", "true"));

        Task SetRoleAsync(string operation, string read) => there.CallAsync($$"""
            {"operation": "{{operation}}", "id": "reader", "role": "reader", "permission": {"data": {"tables": {
            "note": {"read": {{read}}, "insert": false, "update": false, "delete": false, "attribute_permissions": []} } } } }
            """);

        static async Task ExpectAsync(PgProbe probe, string rows)
        {
            for (var turn = 0; turn < 3; turn++) Assert.Equal(rows, await probe.RowsAsync(Note));
        }
    }
}
