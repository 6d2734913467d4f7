using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Operations.Manual;
using Harper.Host.CommandLine;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.CommandLine;

/// <summary>The pages in Harper.Core/Api/Operations/Manual are complete, and say what the catalogue serves.</summary>
public sealed class OperationManualSpecs(CommandNode fixture) : IClassFixture<CommandNode>
{
    [Fact]
    public void Every_operation_of_the_catalogue_should_have_a_page_with_its_aliases_and_no_other_should()
    {
        var served = fixture.Node.Operations.Catalog.Entries.Select(entry => string.Join(' ', entry.Aliases.Prepend(entry.Name))).ToList();
        var written = OperationManual.Pages.Select(page => string.Join(' ', page.Aliases.Prepend(page.Name))).ToList();
        Assert.True(!served.Except(written).Any(), $"write a page in Harper.Core/Api/Operations/Manual for: {string.Join(", ", served.Except(written))}");
        Assert.Equal(served.Order(), written.Order());
    }

    [Fact]
    public void An_example_should_hold_the_required_fields_and_only_those_of_its_page() => Assert.All(OperationManual.Pages, page =>
    {
        var given = JsonElement.Parse(page.Example).EnumerateObject().Select(field => field.Name).ToList();
        Assert.Empty(page.Fields.Where(field => field.IsRequired).Select(field => field.Name).Except(given));
        if (page.Name != "set_configuration") Assert.Empty(given.Except(page.Fields.Select(field => field.Name)));
        Assert.All(page.Fields, field => Assert.Contains(field.Kind, OperationField.Kinds));
        Assert.Distinct(page.Fields.Select(field => field.Name));
    });

    [Fact]
    public void A_page_should_name_only_fields_that_the_node_reads()
    {
        var code = Repository.ServerSources().Where(file => Repository.Relative(file).Split('/') is var parts
            && !parts.Contains("Manual") && !parts.Contains("CommandLine")).SelectMany(file => File.ReadAllText(file).Split('"')).ToHashSet();
        Assert.Empty(OperationManual.Pages.SelectMany(page => page.Fields).Select(field => field.Name).Except(code));
    }

    [Fact]
    public void A_page_should_offer_replicated_where_the_catalogue_forwards() => Assert.Empty(
        fixture.Node.Operations.Catalog.Entries.Where(entry => entry.Forwardable && entry.Page is { } page && page.Find("replicated") is null).Select(entry =>
            entry.Name));

    [Fact]
    public void The_example_that_help_prints_should_give_the_call_of_its_page() =>
        Assert.All(OperationManual.Pages.Where(page => !page.Example.Contains("\"@", StringComparison.Ordinal)), page =>
        {
            var body = OperationCommand.Read(page.Name, [.. HelpCommand.ArgumentsOf(page).Select(field => $"{field.Name}={field.Value}")]).Body;
            body.Remove("operation");
            Assert.True(JsonNode.DeepEquals(JsonNode.Parse(page.Example), JsonSerializer.SerializeToNode(body)), page.Name);
        });

    [Fact]
    public async Task The_examples_on_data_and_users_should_run()
    {
        const string InOrder =
            "create_database create_table create_attribute insert update upsert create_index search_by_id search_by_value search_by_conditions "
            + "sql transaction publish read_messages read_audit_log read_transaction_log describe_table table_digest csv_data_load upload_file "
            + "delete drop_index "
            + "add_role alter_role drop_role add_user alter_user drop_user read_log system_information set_status clear_status "
            + "search_jobs_by_start_date describe_operation rename_attribute drop_attribute drop_table drop_database";
        foreach (var name in InOrder.Split(' '))
        {
            var call = JsonNode.Parse(OperationManual.Find(name)!.Example)!;
            call["operation"] = name;
            await fixture.Node.DoAsync(call.ToJsonString());
        }
    }

    [Fact]
    public async Task A_node_should_serve_the_page_that_help_shows()
    {
        using var said = new StringWriter();
        HelpCommand.Run(HarperCommands.Create(), ["search_by_hash"], json: true, said);
        var served = await fixture.Node.DoAsync("""{"operation": "describe_operation", "name": "search_by_hash"}""");
        Assert.Equal("search_by_id", (string?)served["name"]);
        Assert.True(JsonNode.DeepEquals(served, JsonNode.Parse(said.ToString())));
    }

    [Theory]
    [InlineData("describ_all", "Did you mean harper describe_all?")]
    [InlineData("improt", "harper import.")]
    [InlineData("ssh", "add_ssh_key, update_ssh_key")]
    [InlineData("xyzzy", "harper help lists")]
    public void A_name_that_is_unknown_should_get_a_suggestion(string name, string expected) =>
        Assert.Contains(expected, HelpCommand.Suggestion(HarperCommands.Create(), name), StringComparison.Ordinal);
}
