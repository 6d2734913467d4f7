using Harper.Host.CommandLine;
using Harper.Host.CommandLine.Completion;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Installing;

public sealed class CompletionSpecs
{
    private static readonly string Target = $"http://admin:{SecuredNode.Password}@{Loopback.TakePrefix()}.2:9925";

    [Theory]
    [InlineData("harper ver", "verify verify_database version")]
    [InlineData("harper help describe_t", "describe_table")]
    [InlineData("harper insert rec", "records=")]
    [InlineData("harper compl", "completion")]
    [InlineData("harper completion ", "bash fish zsh")]
    [InlineData("harper  config ", "check keys")]
    [InlineData("harper status --w", "--watch")]
    [InlineData("harper restore ", "")]
    [InlineData("harper run --logging_le", "--LOGGING_LEVEL")]
    [InlineData("harper set_configuration logging_le", "logging_level=")]
    [InlineData("harper set_configuration logging_level=w", "logging_level=warn")]
    [InlineData("harper describe_table table=", "")]
    public async Task Commands_and_keys_should_be_completed_without_a_node(string line, string expected) => Assert.Equal(expected, await CompleteAsync(line));

    [Fact]
    public async Task A_running_node_should_give_its_operations_and_the_names_that_need_no_quotes()
    {
        await using var node = await SecuredNode.StartAsync(new Uri(Target).Host);
        foreach (var table in new[] { "dog", "do $(it)" })
            await node.DoAsync($$"""{"operation": "create_table", "database": "pets", "table": "{{table}}", "primary_key": "id"}""");
        Assert.Equal("describe_table", await CompleteAsync("harper describe_t"));
        Assert.Equal("pets", await CompleteAsync("harper backup --database p"));
        Assert.Equal("table=dog", await CompleteAsync("harper describe_table database=pets table=d"));
    }

    [Fact, StartsProcesses]
    public async Task Bash_should_complete_what_follows_an_equals_sign() => Assert.Equal("warn\n", await Shell.RunAsync(Shell.Built, """
        source <(./harper completion bash)
        COMP_LINE='./harper set_configuration logging_level=w' COMP_WORDBREAKS=' ='
        COMP_POINT=${#COMP_LINE} _harper ./harper
        echo "${COMPREPLY[@]}"
        """));

    private static async Task<string> CompleteAsync(string line) =>
        string.Join(' ', await CompletionCommands.FindAsync(HarperCommands.Create(), line, Target, TestContext.Current.CancellationToken));
}
