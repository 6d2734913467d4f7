using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PrivilegeSteps;

namespace Harper.Tests.Postgres;

/// <summary>A row that the policy of a role forbids has no effect, even if it is gone by the commit.</summary>
public sealed class RolePolicySpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Forged = "INSERT INTO @ VALUES (3, 'bob')", Removed = "; DELETE FROM @ WHERE id = 3";

    private readonly LocalNode _node = kennel.Node;

    [Theory]
    [InlineData("deleted", "AFTER INSERT", Forged + Removed)]
    [InlineData("corrected", "AFTER INSERT", Forged + "; UPDATE @ SET owner = '@' WHERE id = 3")]
    [InlineData("nested", "AFTER INSERT", $"WITH one AS ({Forged}) SELECT 1{Removed}")]
    [InlineData("returned", "AFTER UPDATE", "UPDATE @ SET owner = 'bob' WHERE id = 1; DELETE FROM @ WHERE id = 1")]
    [InlineData("moved", "AFTER UPDATE", "UPDATE @ SET owner = 'bob', id = 3 WHERE id = 1" + Removed)]
    [InlineData("skipped", "BEFORE INSERT", "INSERT INTO @ VALUES (1, 'bob') ON CONFLICT DO NOTHING")]
    [InlineData("kept", "BEFORE DELETE", "DELETE FROM @ WHERE id = 2")]
    [InlineData("called", "AFTER TRUNCATE", Forged + "; SELECT @_settle()" + Removed)]
    public async Task A_forbidden_row_should_not_reach_a_definer(string name, string events, string attempt)
    {
        var level = events.Contains("TRUNCATE") ? "STATEMENT" : "ROW";
        using var admin = await AdminAsync(_node, Named($"""
            CREATE TABLE @ (id int PRIMARY KEY, owner text); INSERT INTO @ VALUES (1, '@'), (2, 'bob');
            CREATE TABLE @_debit (owner text);
            CREATE FUNCTION @_settle() RETURNS void LANGUAGE sql SECURITY DEFINER
            AS 'INSERT INTO @_debit SELECT owner FROM @ WHERE id > 2';
            CREATE FUNCTION @_charge() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
            AS 'BEGIN INSERT INTO @_debit VALUES (coalesce(NEW.owner, OLD.owner)); RETURN NEW; END';
            CREATE TRIGGER charge {events} ON @ FOR EACH {level} EXECUTE FUNCTION @_charge()
            """));
        using var user = await NewUserAsync(_node, name, GrantsOn(name, """, "rows": {"write": "owner = $user"}"""));
        await FailsAsync(user, Named(attempt));
        await RunAsync(user, Named(attempt.Replace("bob", "@").Replace("id = 2", "id = 1")));
        Assert.Equal(name, await admin.RowsAsync(Named("SELECT DISTINCT owner FROM @_debit")));

        string Named(string sql) => sql.Replace("@", name);
    }

    [Fact]
    public async Task A_statement_should_check_filled_values_the_time_and_the_old_row()
    {
        using var admin = await AdminAsync(
            _node, "CREATE TABLE bid (id int PRIMARY KEY, n int, owner text, at float8)");
        using var user = await NewUserAsync(_node, "bidder", GrantsOn("bid", """
            , "rows": {"read": "owner = $user", "fill": "owner = $user", "insert": "at <= $now", "after": "n > $old.n"}
            """));
        await RunAsync(user, """
            BEGIN; INSERT INTO bid (id, n, at)
            SELECT i, 1, floor(extract(epoch FROM clock_timestamp()) * 1000) FROM generate_series(1, 500) i;
            UPDATE bid SET n = 2; SAVEPOINT s
            """);
        await FailsAsync(user, "UPDATE bid SET n = 1");
        await FailsAsync(user, "ROLLBACK TO s; INSERT INTO bid (id, at) VALUES (0, 1e15)");
        await RunAsync(user, "ROLLBACK TO s; COMMIT");
        Assert.Equal("1000", await admin.RowsAsync("SELECT sum(n) FROM bid WHERE owner = 'bidder'"));
    }

    [Fact]
    public async Task A_row_that_awaits_its_related_row_should_commit_but_not_reach_a_definer()
    {
        await _node.CallAsync(Writing.WritingNode.Declaring("""
            type club @table @rows(write: "owner = $user") { id: Int @primaryKey  owner: String @indexed }
            type errand @table @rows(write: "club.owner = $user") {
              id: Int @primaryKey  club_id: Int @indexed  club: club @relationship(from: "club_id")
            }
            """).Deployment("clubs"));
        using var admin = await AdminAsync(
            _node, "CREATE FUNCTION errands() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS 'SELECT count(*) FROM errand'");
        using var user = await NewUserAsync(
            _node, "ann", $$"""{"data": {"tables": {"club": { {{AllGrants}} }, "errand": { {{AllGrants}} } } } }""");
        const string Errand = "INSERT INTO errand (id, club_id) VALUES", Club = "INSERT INTO club (id, owner) VALUES";
        await RunAsync(user, $"{Errand} (1, 1); {Club} (1, 'ann')");
        await RunAsync(user, $"{Club} (2, 'ann'); {Errand} (2, 2), (3, 1); SELECT errands()");
        await FailsAsync(user, $"{Errand} (4, 9); SELECT errands(); DELETE FROM errand WHERE id = 4");
        Assert.Equal("3", await user.RowsAsync("SELECT errands()"));
    }
}
