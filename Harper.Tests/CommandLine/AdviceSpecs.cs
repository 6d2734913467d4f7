using Harper.Core.Operations;
using Harper.Host.CommandLine;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.CommandLine;

/// <summary>Takes the advice out of a message, and follows it word for word.</summary>
public sealed class AdviceSpecs
{
    private readonly string _prefix = Loopback.TakePrefix();

    [Fact, StartsProcesses]
    public async Task A_lone_node_should_join_by_the_commands_that_its_status_names()
    {
        await using LocalNode member = WithTls(1), lone = WithTls(2);
        await Task.WhenAll(member.StartAndWaitAsync(), lone.StartAndWaitAsync());
        await member.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        var token = await RunAsync(member, StatusPicture.Alone.Split('\'')[1]);
        await RunAsync(lone, StatusPicture.Alone.Split(": ")[^1].Replace("TOKEN", token, StringComparison.Ordinal));
        await Wait.UntilAsync(async () => (await lone.RunAsync(new { operation = "describe_table", table = "dog" })).Status == 200, "the table arrives");

        static async Task<string> RunAsync(LocalNode node, string line)
        {
            var target = $"http://admin:{SecuredNode.Password}@{node.Address}:9925";
            var (code, output, error) = await HarperCommand.RunAsync(node.Root, [.. line.Split(' ').Skip(1), "--target", target]);
            Assert.True(code == 0, error);
            return output.Trim();
        }
    }

    [Fact, StartsProcesses]
    public async Task The_command_in_the_hint_for_a_full_disk_should_trim_the_log()
    {
        await using var node = WithTls(1);
        await node.StartAndWaitAsync();
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        var hint = MessageHints.For("The disk with the database folder is full")!;
        var command = hint.Split('\'').Single(part => part.StartsWith("harper ", StringComparison.Ordinal));
        var line = command.Replace("DATABASE", "data", StringComparison.Ordinal).Replace("ANY_TABLE", "dog", StringComparison.Ordinal)
            .Replace("$(date +%s000)", $"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}", StringComparison.Ordinal);
        var target = $"http://admin:{SecuredNode.Password}@{node.Address}:9925";
        var (code, _, error) = await HarperCommand.RunAsync(node.Root, [.. line.Split(' ').Skip(1), "--target", target]);
        Assert.True(code == 0, error);
    }

    [Fact]
    public async Task A_hidden_application_should_show_with_the_advised_file_and_keep_its_other_parts()
    {
        await using var node = await new ComponentNode($"{_prefix}.1").StartAsync();
        var todo = new Application
        {
            ["web/index.html"] = "todo",
            ["schema.graphql"] = "type Task @table @export { id: ID @primaryKey }",
            ["roles.yaml"] = "person: {data: {Task: {read: true}}}",
        };
        await node.DoAsync(new Application { ["web/index.html"] = "flights" }.Deployment("flights"));
        var warning = (string)Assert.Single((await node.DoAsync(todo.Deployment("todo")))["warnings"]!.AsArray())!;
        Assert.Null((await node.DoAsync(todo.With("config.yaml", warning.Split("this line: ")[1]).Deployment("todo")))["warnings"]);
        Assert.Equal(("200 flights", "200 todo", "200 []"), (await node.AskAsync("/"), await node.AskAsync("/todo/"), await node.AskAsync("/Task/")));
    }

    private LocalNode WithTls(int number)
    {
        var node = new LocalNode($"{_prefix}.{number}", ("REPLICATION_PORT", ""), ("REPLICATION_SECUREPORT", "9933"));
        node.GiveKey();
        return node;
    }
}
