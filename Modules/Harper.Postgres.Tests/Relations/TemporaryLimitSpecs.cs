using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

public sealed class TemporaryLimitSpecs
{
    private const string Create = "CREATE TEMP TABLE t (body text)", AddTwoMegabytes = "INSERT INTO t SELECT repeat('x', 4000) FROM generate_series(1, 500)";

    [Fact]
    [StartsProcesses]
    public async Task The_temporary_tables_of_all_sessions_should_leave_memory_for_other_requests()
    {
        await using var node = new HostProcess(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432"), ("DOTNET_GCHeapHardLimit", "10000000"));
        await Kennel.CreateAsync(await node.StartAndWaitAsync(), "note", "id:Int body:String");
        using PgProbe first = await LogInAsync(node.Address), second = await LogInAsync(node.Address);
        await first.AskAsync(Create);
        await second.AskAsync(Create);
        var fitting = await RepeatUntilFullAsync(first, AddTwoMegabytes);
        Assert.Equal(0, await RepeatUntilFullAsync(second, AddTwoMegabytes));
        Assert.Equal("INSERT 0 1; ready I", await second.AskAsync("INSERT INTO note VALUES (1, repeat('x', 2000000))"));
        Assert.Equal("TRUNCATE TABLE; ready I", await first.AskAsync("TRUNCATE t"));

        // A savepoint or a cursor keeps rows that the table no longer has.
        foreach (var keep in (string[])["SAVEPOINT s#", "DECLARE c# CURSOR FOR TABLE t"])
        {
            await second.AskAsync("BEGIN");
            Assert.Equal(fitting, await RepeatUntilFullAsync(second, $"{AddTwoMegabytes}; {keep}; DELETE FROM t"));
            Assert.Equal("ROLLBACK; ready I", await second.AskAsync("ROLLBACK"));
        }

        Assert.Equal(fitting, await RepeatUntilFullAsync(first, AddTwoMegabytes));
        await first.EndWithAsync(Message('X'));
        await Wait.UntilAsync(async () => await second.AskAsync(AddTwoMegabytes) == "INSERT 0 500; ready I", "the memory is returned");
    }

    [Fact]
    public async Task A_role_should_create_temporary_tables_unless_its_permission_forbids_them()
    {
        const string privilege = "SELECT has_database_privilege('data', 'TEMP')";
        await using var node = new LocalNode(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432"));
        await Kennel.CreateAsync(await node.StartAndWaitAsync(), "note", "id:Int");
        var data = new { tables = new { note = new { read = true, insert = false, update = false, delete = false, attribute_permissions = (int[])[] } } };
        await node.CallAsync(new { operation = "add_role", role = "reader", permission = new { data } });
        await node.CallAsync(new { operation = "add_user", role = "reader", username = "sue", password = SecuredNode.Password, active = true });
        using var sue = await LogInAsync(node.Address, "sue");
        Assert.Equal("CREATE TABLE; ready I", await sue.AskAsync(Create));
        Assert.Equal("t", await sue.RowsAsync(privilege));

        await node.CallAsync(new { operation = "alter_role", id = "reader", permission = new { data, temporary_tables = false } });
        await Wait.UntilAsync(async () => await sue.RowsAsync(privilege) == "f", "the role has changed");
        foreach (var sql in (string[])["CREATE TEMP TABLE u AS TABLE note", "CREATE TABLE pg_temp.u (n int)", "DO 'BEGIN CREATE TEMP TABLE u (); END'"])
            Assert.Equal("error 42501; ready I", await sue.AskAsync(sql));
        Assert.Equal("DROP TABLE; ready I", await sue.AskAsync("DROP TABLE t"));
    }

    private static async Task<int> RepeatUntilFullAsync(PgProbe probe, string sql)
    {
        var count = 0;
        while (count < 100 && !(await probe.AskAsync(sql.Replace("#", $"{count}"))).Contains("error", StringComparison.Ordinal)) count++;
        Assert.Contains("C54000 Mthe temporary tables of all sessions", probe.Complaint, StringComparison.Ordinal);
        return count;
    }
}
