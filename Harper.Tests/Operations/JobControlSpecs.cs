using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Host.CommandLine;
using Harper.Tests.Components;
using Harper.Tests.Revocation;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>Who sees a job, who may cancel it, and what its caller learns of its end (R-JOB-01 to 03).</summary>
public sealed class JobControlSpecs(TransferNode shared) : IClassFixture<TransferNode>
{
    private readonly ComponentNode _node = shared.Node;

    [Fact]
    public async Task A_cancelled_job_should_end_free_its_place_and_stay_ended_after_a_restart()
    {
        using var server = new ListServer(shared.ServerAddress);
        var call = new { operation = "csv_url_load", table = "Note", csv_url = server.Serve("/silent.csv", (_, ended) => Wait.ForeverAsync(ended)) };
        var (first, second, waiting) = (await _node.DoAsync(call), await _node.DoAsync(call), await _node.DoAsync(call));
        var roll = await _node.DoAsync(new { operation = "restart_service", service = "http_workers", replicated = true });
        var behind = await _node.DoAsync(new { operation = "csv_data_load", table = "Note", data = "id\nbehind\n" });
        Assert.Equal(("IN_PROGRESS", "CREATED"), ((string?)(await RowAsync(second))["status"], (string?)(await RowAsync(waiting))["status"]));
        Assert.Contains((string)waiting["job_id"]!, await AskAsync("admin", AllJobs), StringComparison.Ordinal);
        await Wait.UntilAsync(() => server.Count("/silent.csv") == 2, "two loads wait for the server");

        foreach (var job in (JsonNode[])[waiting, roll, first, second])
        {
            await _node.DoAsync(new { operation = "cancel_job", id = job["job_id"] });
            Assert.StartsWith("ERROR The job was cancelled by admin", await _node.EndOfAsync(job), StringComparison.Ordinal);
        }
        Assert.Equal("COMPLETE successfully loaded 1 of 1 records", await _node.EndOfAsync(behind));
        await _node.RefusesAsync(new { operation = "cancel_job", id = behind["job_id"] }, 409, "has ended already");
        Assert.Empty(Directory.GetDirectories(Path.Combine(_node.Host.Config.RootPath, "keys", "jobs")));
        Assert.False((bool)(await _node.DoAsync(new { operation = "restart_status" }))["rolling"]!);

        await _node.StartAsync();
        Assert.StartsWith("ERROR The job was cancelled by admin", await _node.EndOfAsync(first), StringComparison.Ordinal);
        Assert.Equal(2, server.Count("/silent.csv"));
    }

    [Fact]
    public async Task A_user_should_see_and_cancel_only_their_own_jobs()
    {
        await shared.DoAsync("""
            {"operation":"add_role","role":"loader","permission":{"operations":["standard_user","search_jobs_by_start_date"],
            "data":{"tables":{"Dated":{"read":true,"insert":true,"update":true,"delete":true,"attribute_permissions":[]}}}}}
            """);
        await _node.DoAsync(new { operation = "add_user", role = "loader", username = "ann", password = SecuredNode.Password, active = true });
        var others = (string)(await shared.JobAsync("""{"operation":"csv_data_load","table":"Note","data":"id\nseen\n"}"""))["id"]!;
        var own = JsonNode.Parse((await AskAsync("ann", new { operation = "csv_data_load", table = "Dated", data = "id,made\nann,2001-01-01\n" }))[4..])!;
        await _node.EndOfAsync(own);

        Assert.Equal("200 []", await AskAsync("ann", new { operation = "get_job", id = others }));
        Assert.StartsWith("404 ", await AskAsync("ann", new { operation = "cancel_job", id = others }), StringComparison.Ordinal);
        Assert.StartsWith("404 ", await AskAsync("ann", new { operation = "cancel_job", id = new string('x', 5000) }), StringComparison.Ordinal);
        Assert.StartsWith("409 ", await AskAsync("ann", new { operation = "cancel_job", id = own["job_id"] }), StringComparison.Ordinal);
        Assert.Contains("COMPLETE", await AskAsync("ann", new { operation = "get_job", id = own["job_id"] }), StringComparison.Ordinal);
        var listed = JsonNode.Parse((await AskAsync("ann", AllJobs))[4..])!.AsArray();
        Assert.Equal((string?)own["job_id"], (string?)Assert.Single(listed)!["id"]);
        // A role cannot date a record back by any other write either.
        Assert.DoesNotContain("2001", await _node.AskAsync("/Dated/ann"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_that_has_a_place_should_be_in_progress_when_its_id_is_given()
    {
        for (var i = 0; i < 20; i++)
        {
            var job = await _node.DoAsync(new { operation = "delete_audit_logs_before", table = "Note", timestamp = "1700000000000" });
            Assert.NotEqual("CREATED", (string?)(await RowAsync(job))["status"]);
            Assert.StartsWith("COMPLETE ", await _node.EndOfAsync(job), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task One_deleted_record_should_be_counted_as_one()
    {
        await shared.DoAsync("""{"operation":"create_table","table":"old","primary_key":"id"}""");
        await shared.DoAsync("""{"operation":"insert","table":"old","records":[{"id":1}]}""");
        var end = await _node.JobAsync(new { operation = "delete_records_before", table = "old", date = "2200-01-01" });
        Assert.Equal("COMPLETE 1 of 1 record successfully deleted", end);
    }

    [Theory]
    [InlineData("data=id\ncommand\n", "json=true", 0, "successfully loaded 1 of 1 records")]
    [InlineData("data=name\nAnn\n", "json=false", 1, "No column of the file is 'id'")]
    [InlineData("data=name\nAnn\n", "wait=false", 0, "")]
    public async Task A_command_should_end_as_its_job_does(string data, string option, int code, string said)
    {
        using StringWriter output = new(), errors = new();
        var target = $"http://admin:{SecuredNode.Password}@{_node.Address}:9925";
        var cancellation = TestContext.Current.CancellationToken;
        Assert.Equal(code, await OperationCommand.RunAsync("csv_data_load", ["table=Note", data, option], target, null, output, errors, cancellation));
        Assert.Contains("job_id", output.ToString(), StringComparison.Ordinal);
        Assert.Contains(said, errors.ToString(), StringComparison.Ordinal);

        // A job that still runs would take one of the places that other specs count on.
        await Wait.UntilAsync(
            async () => (await _node.DoAsync(AllJobs)).AsArray().All(job => (string?)job!["status"] is "COMPLETE" or "ERROR"), "all jobs have ended");
    }

    private static object AllJobs => new { operation = "search_jobs_by_start_date", from_date = "2020-01-01", to_date = "2200-01-01" };

    private Task<string> AskAsync(string user, object call) => _node.AskAsync("/", "POST", JsonSerializer.Serialize(call), user, 9925);

    private async Task<JsonNode> RowAsync(JsonNode started) => (await _node.DoAsync(new { operation = "get_job", id = started["job_id"] }))[0]!;
}
