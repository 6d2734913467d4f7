using Harper.Tests.Support;
using Npgsql;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>What a program learns of a write that is refused.</summary>
public sealed class ViolationSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Duplicate = "23505 duplicate key value violates unique constraint";
    private const string NoName = "23502 null value in column \"name\" of relation \"breed\" violates not-null constraint|data|breed|name||";

    private readonly LocalNode _node = kennel.Node;

    [Theory]
    [InlineData("INSERT INTO dog (id) VALUES (1)", Duplicate + " \"dog_pkey\"|data|dog||dog_pkey|Key (id)=(1) already exists.")]
    [InlineData("INSERT INTO dog (id) VALUES (70), (70)", Duplicate + " \"dog_pkey\"|data|dog||dog_pkey|Key (id)=(70) already exists.")]
    [InlineData("INSERT INTO breed (id) VALUES (9)", NoName + "Failing row contains (9, null).")]
    [InlineData("INSERT INTO breed VALUES (9, NULL)", NoName + "Failing row contains (9, null).")]
    [InlineData("UPDATE breed SET name = NULL WHERE id = 2", NoName + "Failing row contains (2, null).")]
    [InlineData("INSERT INTO breed VALUES (2, 'x') ON CONFLICT (id) DO UPDATE SET name = NULL", NoName + "Failing row contains (2, null).")]
    [InlineData("INSERT INTO dog VALUES (NULL)", "23502 null value in column \"id\" of relation \"dog\" violates not-null constraint|data|dog|id||")]
    public async Task An_error_should_name_its_table_and_its_constraint_or_column(string sql, string error)
    {
        await using var db = await OpenAsync("admin");
        Assert.Equal(error, await ErrorAsync(db, sql));
    }

    [Fact]
    public async Task A_copied_null_should_name_its_column_and_its_line()
    {
        using var probe = await LogInAsync(_node.Address);
        var rows = Message('d', "8\ta\n9\t\\N\n"u8.ToArray());
        Assert.Equal("error 23502; ready I", await probe.SendAsync(Message('Q', "COPY breed FROM STDIN"), rows, Message('c')));
        Assert.Contains("(COPY, line 2) DFailing row contains (9, null). sdata tbreed cname", probe.Complaint);
    }

    [Fact]
    public async Task A_key_that_is_taken_before_the_commit_should_name_its_constraint()
    {
        await using NpgsqlConnection one = await OpenAsync("admin"), other = await OpenAsync("admin");
        await RunAsync(one, "BEGIN; INSERT INTO dog (id) VALUES (80); SELECT count(*) FROM dog");
        await RunAsync(other, "INSERT INTO dog (id) VALUES (80)");
        Assert.Equal(Duplicate + " \"dog_pkey\"|data|dog||dog_pkey|", await ErrorAsync(one, "COMMIT"));
    }

    [Fact]
    public async Task A_detail_should_show_only_the_columns_that_the_caller_may_read()
    {
        const string Taken = Duplicate + " \"member_mail_key\"|club|member||member_mail_key|";
        await Kennel.CreateAsync(_node, "member", "id:Int mail:String= name:String! pin:Int", "\"database\": \"club\", \"consistency\": \"cluster\",");
        await AddUserAsync("clerk", """
            {"club": {"tables": {"member": {"read": true, "insert": true, "update": true, "delete": false, "attribute_permissions": [
            {"attribute_name": "name", "read": true, "insert": true, "update": true},
            {"attribute_name": "mail", "read": false, "insert": true, "update": true}]}}}}
            """);
        await using NpgsqlConnection admin = await OpenAsync("admin"), clerk = await OpenAsync("clerk");
        await RunAsync(admin, "INSERT INTO club.member VALUES (1, 'a@x', 'Ann', 1234), (2, 'b@x', 'Bob', 5678)");
        foreach (var sql in (string[])["INSERT INTO club.member VALUES (3, 'a@x', 'Cy')", "UPDATE club.member SET mail = 'a@x' WHERE id = 2"])
        {
            Assert.Equal(Taken + "Key (mail)=(a@x) already exists.", await ErrorAsync(admin, sql));
            Assert.Equal(Taken, await ErrorAsync(clerk, sql));
        }

        const string Unnaming = "UPDATE club.member SET name = NULL WHERE id = 1";
        Assert.EndsWith("|Failing row contains (1, a@x, null, 1234).", await ErrorAsync(admin, Unnaming));
        Assert.EndsWith("|Failing row contains (id, name) = (1, null).", await ErrorAsync(clerk, Unnaming));
    }

    [Fact]
    public async Task A_user_with_a_rule_should_get_no_detail_and_no_dump_that_lacks_rows()
    {
        await _node.CallAsync(Writing.WritingNode
            .Declaring("""type note @table @rows(read: "owner = $user") { id: Int @primaryKey  owner: String }""").Deployment("note"));
        await AddUserAsync("ann", """
            {"data": {"tables": {"note": {"read": true, "insert": true, "update": false, "delete": false, "attribute_permissions": []}}}}
            """);
        await using NpgsqlConnection admin = await OpenAsync("admin"), ann = await OpenAsync("ann");
        await RunAsync(admin, "INSERT INTO note VALUES (1, 'ann'); SET row_security = off; TABLE note");
        Assert.Equal(Duplicate + " \"note_pkey\"|data|note||note_pkey|", await ErrorAsync(ann, "INSERT INTO note VALUES (1, 'ann')"));
        Assert.StartsWith("42501 query would be affected", await ErrorAsync(ann, "SET row_security = off; TABLE note"));
    }

    [Fact]
    public void A_write_that_is_too_large_should_get_advice_that_fits_a_copy()
    {
        var refusal = new Harper.Core.Operations.OperationError(413, new Harper.Core.Transactions.TransactionBounds(2, 100).Refusal(3, 0)!);
        Assert.Equal(
            "A transaction holds at most 2 records: commit in parts, split the rows of a COPY over several, or load the file with harper import",
            Harper.Core.Sql.Postgres.PgError.MessageOf(refusal));
    }

    private static async Task RunAsync(NpgsqlConnection db, string sql)
    {
        await using var command = new NpgsqlCommand(sql, db);
        await command.ExecuteNonQueryAsync();
    }

    private static async Task<string> ErrorAsync(NpgsqlConnection db, string sql)
    {
        var error = await Assert.ThrowsAsync<PostgresException>(() => RunAsync(db, sql));
        return $"{error.SqlState} {error.MessageText}|{error.SchemaName}|{error.TableName}|{error.ColumnName}|{error.ConstraintName}|{error.Detail}";
    }

    private Task<NpgsqlConnection> OpenAsync(string user) => Kennel.OpenAsync(_node.Address, $"Username={user};Include Error Detail=true");

    private async Task AddUserAsync(string name, string permission)
    {
        await _node.CallAsync($$"""{"operation": "add_role", "role": "{{name}}", "permission": {{permission}} }""");
        await _node.CallAsync(new { operation = "add_user", role = name, username = name, password = SecuredNode.Password, active = true });
    }
}
