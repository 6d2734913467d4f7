using System.Text.RegularExpressions;
using Harper.Tests.Client;
using Harper.Tests.Documents;
using Harper.Tests.Support;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Harper.Tests.Releases.Client;

/// <summary>The C# of the guides, and of the pages and templates of each release, compiles without a warning against today's client, and runs.</summary>
[StartsProcesses]
public sealed partial class ClientSampleSpecs
{
    private const string Rex = "Dog { Id = rex, Name = Rex, Age = 4 }";

    /// <summary>Samples with these calls need packages of others. PackageSpecs runs an app host.</summary>
    private static readonly string[] OfOtherPackages = ["AddOpenTelemetry", "AddProject"];

    [Theory]
    [InlineData("edfe713", 8, """["Fly"]""", "Rex is 5 and gets a bone", Rex, "Put rex")]
    [InlineData("355cc100", 13, """["Fly"]""", "Rex is 5 and gets a bone", Rex, "Put rex", "Records in the table: 2.", "door: Knock { Times = 3 }")]
    [InlineData("c0d05b8a", 14, Rex, "Put rex", "Records in the table: 2.", "door: Knock { Times = 3 }")]
    [InlineData("c732892a", 14, Rex, "Put rex", "door: Knock { Times = 3 }")]
    [InlineData("55334727", 14, Rex, "Put rex", "door: Knock { Times = 3 }")]
    public async Task The_samples_of_a_release_should_compile_and_print_what_they_did(string commit, int count, params string[] expected)
    {
        var release = await ClientRelease.OfAsync(commit);

        // The pages of the modules show the server's own code.
        var pages = release.Files("", ".md").Where(page => !page.Path.StartsWith("Modules/", StringComparison.Ordinal));
        var blocks = pages.SelectMany(page => Block().Matches(page.Text).Select(block => block.Groups[1].Value));
        await RunAsync(blocks.Concat(release.Files("", ".cs.txt").Select(template => template.Text)), count, expected);
    }

    [Fact]
    public Task The_samples_of_the_guides_should_compile_and_print_what_they_say()
    {
        var blocks = ExampleSpecs.All.Where(example => example.IsCompiled).Select(example => example.Text).ToList();
        return RunAsync(blocks, blocks.Count, [Rex, "Put rex", "door: Knock { Times = 3 }"]);
    }

    private static async Task RunAsync(IEnumerable<string> blocks, int count, string[] expected)
    {
        var address = Loopback.TakePrefix() + ".2";
        using var folder = new TemporaryFolder();
        var samples = blocks
            .Where(sample => !Array.Exists(OfOtherPackages, call => sample.Contains(call, StringComparison.Ordinal)))
            .Select((sample, place) => Wrapped(place, sample
                .Replace("//127.0.0.1", $"//{address}", StringComparison.Ordinal)
                .Replace("127.0.0.2", address, StringComparison.Ordinal).Replace("(\"data\")", $"(\"{folder.Below($"{place}")}\")", StringComparison.Ordinal)
                .Replace("TABLE_NAME", "Dog", StringComparison.Ordinal).Replace("KEY_NAME", "id", StringComparison.Ordinal)))
            .ToList();
        Assert.Equal(count, samples.Count);
        var surroundings = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "Harper.Tests", "Releases", "Client", "Surroundings.txt"));
        var program = Compiler.Load(new Compiler { Generates = samples.Exists(NeedsGenerator) }.Build([.. samples, surroundings]));

        await using var node = await SecuredNode.StartAsync(address);
        var printed = await ((Task<string>)program.GetType("Samples.Surroundings")!.GetMethod("RunAsync")!.Invoke(null, [$"http://{address}:9925"])!);
        Assert.All(expected, line => Assert.Contains(line, printed));
    }

    private static bool NeedsGenerator(string sample) => sample.Contains("partial ", StringComparison.Ordinal);

    /// <summary>Each sample gets a namespace, and its statements a method. An embedded node takes long to load, so only the long run starts one.</summary>
    private static string Wrapped(int place, string sample)
    {
        var unit = CSharpSyntaxTree.ParseText(sample).GetCompilationUnitRoot();
        var name = sample.Contains("HarperNode.StartAsync", StringComparison.Ordinal) && !LongRun.IsOn ? "CompiledAsync" : "RunAsync";
        return $$"""
            {{unit.Usings}}
            namespace Samples.Number{{place:00}};
            static class Sample
            {
                public static async Task {{name}}(string[] args)
                {
                    await Task.CompletedTask;
                    {{string.Concat(unit.Members.OfType<GlobalStatementSyntax>().Select(statement => statement.ToFullString()))}}
                }
            }
            {{string.Concat(unit.Members.Where(member => member is not GlobalStatementSyntax).Select(member => member.ToFullString()))}}
            """;
    }

    [GeneratedRegex("```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();
}
