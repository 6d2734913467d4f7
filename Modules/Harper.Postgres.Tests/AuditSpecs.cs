using System.Text.Json.Nodes;
using Harper.Actors.Operations;
using Harper.Core.Operations;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Administrative changes and failed logins leave one line each, at the default log level.</summary>
[Slow]
public sealed class AuditSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Secret = "a-long-and-secret-phrase";

    private readonly LocalNode _node = kennel.Node;

    [Fact]
    public async Task An_operation_should_leave_its_caller_target_and_outcome()
    {
        await _node.CallAsync(new { operation = "add_role", role = "eves", permission = new { super_user = false } });
        await _node.CallAsync(new { operation = "add_user", role = "eves", username = "eve", password = Secret, active = true });
        await _node.RunAsync(new { operation = "alter_user", role = "super_user", username = "eve" }, "eve", Secret);
        await _node.RunAsync(new { operation = "drop_schema", schema = "eves" });
        await _node.CallAsync(new { operation = "set_configuration", logging_level = "warn" });
        await AssertLinesAsync(
            "eve",
            "admin http add_role success role=eves with permission",
            "admin http add_user success username=eve role=eves active=true with password",
            "eve http alter_user denied 403 username=eve role=super_user",
            "admin http drop_database failed 404 database=eves",
            "admin http set_configuration success with logging_level");
    }

    [Fact]
    public async Task DDL_should_have_the_outcome_of_its_transaction()
    {
        using var probe = await LogInAsync(_node.Address);
        await Wait.UntilAsync(async () => await probe.AskAsync("CREATE TABLE IF NOT EXISTS warm ()") == "CREATE TABLE; ready I", "the node leads");
        await probe.AskAsync($"BEGIN; CREATE TABLE ddl (t text DEFAULT '{Secret}'); SAVEPOINT s; DROP TABLE ddl; ROLLBACK TO s; COMMIT");
        await probe.AskAsync("TRUNCATE ddl; CREATE TABLE ddl ()");
        await probe.AskAsync("DO $$ BEGIN ALTER TABLE ddl ADD n int; PERFORM 1 / 0; EXCEPTION WHEN others THEN DROP TABLE ddl; END $$");
        string[] lines =
        [
            "DROP TABLE rolled_back", "CREATE TABLE success", "CREATE TABLE failed 42P07", "TRUNCATE TABLE rolled_back",
            "ALTER TABLE rolled_back", "DROP TABLE success",
        ];
        var expected = Array.ConvertAll(lines, line => $"admin postgres {line} database=data name=ddl");
        expected[^2] += " add_column=n";
        await AssertLinesAsync("ddl", expected);
    }

    [Fact]
    public async Task A_failed_login_should_leave_one_line_that_its_name_cannot_break()
    {
        using var probe = await ConnectAsync(_node.Address);
        await probe.SendAsync(Greeting("mal\"\nlory"), Message('p', Secret));
        await _node.RunAsync(new { operation = "user_info" }, "mallory", Secret);
        await _node.RunAsync(new { operation = "login", username = "mallory", password = Secret });
        await AssertLinesAsync("lory", "mal\"\nlory postgres login denied", "mallory http login denied", "mallory http login denied");
    }

    [Fact]
    public async Task A_key_that_is_sent_as_the_user_name_should_not_be_logged()
    {
        var secret = new string('7', 64);
        await _node.RunAsync(new { operation = "login", username = $"hk_billing_{secret}", password = Secret });
        await _node.RunAsync(new { operation = "login", username = "trudy", password = Secret });
        await AssertLinesAsync("trudy", "trudy http login denied");
        await AssertLinesAsync(secret);
    }

    [Fact]
    public void A_flood_of_failed_logins_should_be_counted_and_hide_no_change()
    {
        List<string> lines = [];
        var (log, source) = (new AuditLog(lines.Add, TimeProvider.System), new AuditSource("mqtt", "127.0.0.1"));
        for (var attempt = 0; attempt < AuditLog.MaxLoginsPerMinute + 5; attempt++) log.WriteFailedLogin("ann", source);
        log.Write(new AuditEvent("admin", source, "drop_user"), AuditOutcome.Success);
        Assert.Equal(AuditLog.MaxLoginsPerMinute + 1, lines.Count);
        Assert.Contains("\"skipped_logins\":5", lines[^1]);
    }

    [Fact]
    public async Task A_user_should_not_fill_the_log_with_statements_that_change_nothing()
    {
        using var user = await PrivilegeSteps.NewUserAsync(_node, "noisy", PrivilegeSteps.GrantsOn("dog"));
        await PrivilegeSteps.RunAsync(user, $"""
            DO $$ BEGIN FOR i IN 1..500 LOOP
                BEGIN DROP TABLE {string.Join(',', Enumerable.Repeat(new string('x', 60), 30))};
                EXCEPTION WHEN others THEN NULL; END;
            END LOOP; END $$
            """);
        await _node.RunAsync(new { operation = "drop_user", username = "afterwards" });
        var log = "";
        await Wait.UntilAsync(
            async () => (log = await File.ReadAllTextAsync(Path.Combine(_node.Root, "log", "hdb.log"))).Contains("afterwards"),
            "the failure of another user is logged");
        Assert.InRange(log.Split("\"user\":\"noisy\"").Length, 2, 100);
        Assert.Contains("skipped_actions", log);
    }

    [Fact]
    public async Task A_name_should_not_pass_for_other_fields()
    {
        using var probe = await PrivilegeSteps.AdminAsync(_node, """CREATE TABLE odd (); ALTER TABLE odd ADD "x drop_column=y" int""");
        await _node.RunAsync("""{"operation": "drop_role", "id": "odd role=\"x", "a,b": 1}""");
        await AssertLinesAsync(
            "odd",
            "admin postgres CREATE TABLE success database=data name=odd",
            "admin postgres ALTER TABLE success database=data name=odd add_column=\"x drop_column=y\"",
            "admin http drop_role failed 404 id=\"odd role=\"\"x\" with \"a,b\"");
    }

    [Fact]
    public async Task Only_statements_on_temporary_objects_should_leave_no_line()
    {
        using var probe = await PrivilegeSteps.AdminAsync(_node, "CREATE TEMP TABLE sums_temp (n int); CREATE INDEX ON sums_temp (n)");
        await PrivilegeSteps.RunAsync(probe, "CREATE MATERIALIZED VIEW sums AS SELECT 1 AS n; CREATE UNIQUE INDEX ON sums (n)");
        await PrivilegeSteps.RunAsync(probe, "REFRESH MATERIALIZED VIEW CONCURRENTLY sums");
        string[] actions = ["CREATE MATERIALIZED VIEW", "CREATE INDEX", "REFRESH MATERIALIZED VIEW"];
        await AssertLinesAsync("sums", Array.ConvertAll(actions, action => $"admin postgres {action} success database=data name=sums"));
    }

    [Theory]
    [InlineData("sign_certificate", "success")]
    [InlineData("export_records", "failed 400")]
    public async Task An_operation_that_hands_out_data_or_trust_should_leave_a_line(string operation, string outcome)
    {
        await _node.RunAsync(new { operation });
        await AssertLinesAsync(operation, $"admin http {operation} {outcome}");
    }

    private async Task AssertLinesAsync(string about, params string[] expected)
    {
        List<JsonObject> lines = [];
        var log = "";
        await Wait.UntilAsync(ReadAsync, "the audit lines are written");
        Assert.All(lines, line => Assert.StartsWith("127.", (string?)line["from"]));
        Assert.Equal(expected, lines.Select(line => string.Join(' ', line.Where(field => field.Key != "from").Select(field => (string?)field.Value))));
        Assert.DoesNotContain(Secret, log);

        async Task<bool> ReadAsync()
        {
            log = await File.ReadAllTextAsync(Path.Combine(_node.Root, "log", "hdb.log"));
            var texts = log.Split('\n').SkipLast(1).Select(line => line.Split("[Audit]: ")).Where(parts => parts.Length == 2);
            lines = [.. texts.Where(parts => parts[1].Contains(about, StringComparison.Ordinal)).Select(parts => JsonNode.Parse(parts[1])!.AsObject())];
            return lines.Count >= expected.Length;
        }
    }
}
