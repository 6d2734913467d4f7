using System.Diagnostics;
using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>The page docs/guides/rest.md as a new user takes it: its schema, and its lines pasted into a shell one after the other.</summary>
[StartsProcesses]
public sealed partial class RestDocumentSpecs
{
    [Fact]
    public async Task The_examples_should_work_as_pasted()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "guides", "rest.md"), TestContext.Current.CancellationToken);
        await using var node = await RestNode.StartAsync("127.0.50.21", Schema().Match(page).Groups[1].Value);
        var lines = string.Concat(Shell().Matches(page).Select(block => block.Groups[1].Value)).Replace("localhost:", "127.0.50.21:", StringComparison.Ordinal);
        var start = new ProcessStartInfo("bash") { RedirectStandardOutput = true, RedirectStandardError = true };
        start.ArgumentList.Add("-c");
        start.ArgumentList.Add(Regex.Replace(lines, "(?m)^curl", "echo; curl -sS"));
        using var shell = Processes.Start(start);
        var errors = shell.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        var output = await shell.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);

        string[] expected =
        [
            "Rex #4", "[{\"name\":\"Bella\"}]", "[{\"name\":\"Rex\",\"breed\":{\"name\":\"Labrador\"}}]", "[\"1\"]", "\"id\",\"name\"\n\"1\",\"Rex\"", "\"detail\":\"nothing is not a defined attribute\"",
            "the conditions of the request name", "\"type\":\"put\"", "\"openapi\":\"3.1.0\"",
            "[\"lab\",\"Labrador\"]", "404 Not Found", "items 0-1/2", "\"type\":\"delete\"",
        ];
        Assert.All(expected, text => Assert.Contains(text, output, StringComparison.Ordinal));
        Assert.Equal("[\"Max\"]", await node.ReadAsync("/Dog/?select(name)"));
        Assert.DoesNotContain("SyntaxViolation", output, StringComparison.Ordinal);
        Assert.DoesNotContain("curl: (3)", await errors, StringComparison.Ordinal);
    }

    [GeneratedRegex("```graphql\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Schema();

    [GeneratedRegex("```sh\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Shell();
}
