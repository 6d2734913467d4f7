using Harper.Tests.Client;
using Harper.Tests.Installing;
using Harper.Tests.Support;
using Microsoft.CodeAnalysis;
using Xunit;

namespace Harper.Tests.Releases.Client;

/// <summary>
/// The first client ran all but five operators in the program, so its users could write any C# in a lambda. Such lines print today what they printed with it.
/// They run in a process of their own, because that of the specs has no cultures.
/// </summary>
[StartsProcesses]
public sealed class ClientLineSpecs
{
    private const string Runtime = """{"runtimeOptions": {"framework": {"name": "Microsoft.AspNetCore.App", "version": "11.0.0"}}}""";

    /// <summary>The first client ordered texts by the program's culture in these lines. Compiled again, they have the order of code points.</summary>
    private static readonly (string Line, string Result)[] Reordered =
    [
        ("orderby text select text", """["Old 12","bella 2","Örjan 9"]"""),
        (".OrderBy(g => g.Key)", """[{"Item1":"Spitz","Item2":0},{"Item1":"akita","Item2":1},{"Item1":"pug","Item2":2}]"""),
        ("d.Name).Order()", """["Old","Rex","bella","Örjan"]"""),
        (".OrderDescending().Distinct()", """["pug","akita","Spitz"]"""),
        (".OrderBy(row => row.Breed).", """[{"Breed":"Spitz","Age":2},{"Breed":"akita","Age":12},{"Breed":"pug","Age":9},{"Breed":"pug","Age":4}]"""),
        ("d.Name).MaxAsync()", "\"Örjan\""),
        ("d.Name).MinAsync()", "\"Old\""),
        (".MinByAsync(", "\"Old\""),
        (".Reverse().Order()", """["Old","Rex","bella","Örjan"]"""),
    ];

    [Fact]
    public async Task Lines_for_the_first_client_should_print_what_they_did_and_fetch_only_where_they_say_so()
    {
        var (release, address) = (await ClientRelease.OfAsync("edfe713"), Loopback.TakePrefix() + ".2");
        var source = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "Harper.Tests", "Releases", "Client", "Lines.txt"));
        await using var node = await SecuredNode.StartAsync(address);
        var compiler = new Compiler { Kind = OutputKind.ConsoleApplication };
        var built = (compiler with { Client = release.Library }).Build(source);
        var expected = await RunAsync(built, release.Library);
        Assert.Contains("""["bella","Old","Örjan","Rex"]""", string.Concat(expected));

        if (LongRun.IsOn) Same(await RunAsync(built, Compiler.TodaysClient));
        foreach (var (line, result) in Reordered)
        {
            var place = Array.FindIndex(expected, printed => printed.Contains(line, StringComparison.Ordinal));
            Assert.True(place >= 0, $"No line has '{line}'");
            expected[place] = $"{expected[place].Split(" gives ")[0]} gives {result} ";
        }
        foreach (var level in LongRun.IsOn ? Enum.GetValues<OptimizationLevel>() : [OptimizationLevel.Release])
            Same(await RunAsync((compiler with { Level = level }).Build("#define TODAY\n" + source), Compiler.TodaysClient));

        void Same(string[] printed) =>
            Assert.True(expected.SequenceEqual(printed), string.Join('\n', expected.Except(printed).Append("became").Concat(printed.Except(expected))));

        async Task<string[]> RunAsync(byte[] program, byte[] client)
        {
            using var folder = new TemporaryFolder();
            await File.WriteAllBytesAsync(folder.Below("lines.dll"), program);
            await File.WriteAllBytesAsync(folder.Below("Harper.Client.dll"), client);
            await File.WriteAllTextAsync(folder.Below("lines.runtimeconfig.json"), Runtime);
            var command = $"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=0 dotnet lines.dll http://{address}:9925 '{SecuredNode.Password}'";
            return (await Shell.RunAsync(folder.Path, command)).Split('\n');
        }
    }
}
