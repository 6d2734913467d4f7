using System.Diagnostics;
using System.Reflection;
using Harper.Tests.Support;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>Generates a C# client from the description that a node gives of its tables, compiles it, and reads and writes records with it.</summary>
[StartsProcesses]
public sealed class GeneratedClientSpecs : IDisposable
{
    private const string Schema = "type Dog @table @export {\n  id: ID @primaryKey\n  name: String @indexed\n  age: Int\n}\n";

    /// <summary>What a user of the generated client writes.</summary>
    private const string Program = """
        using System.Linq;
        using System.Net.Http;
        using System.Threading.Tasks;
        using Microsoft.Kiota.Abstractions.Authentication;
        using Microsoft.Kiota.Http.HttpClientLibrary;

        public static class Program
        {
            public static async Task<string> RunAsync(HttpClient http)
            {
                var shelter = new Kennel.Shelter(new HttpClientRequestAdapter(new AnonymousAuthenticationProvider(), httpClient: http));
                await shelter.Dog["rex"].PutAsync(new Kennel.Models.Dog { Name = "Rex", Age = 4 });
                var made = await shelter.Dog.EmptyPathSegment.PostAsync(new Kennel.Models.Dog { Id = "ada", Name = "Ada", Age = 2 });
                await shelter.Dog["ada"].PatchAsync(new Kennel.Models.Dog { Age = 3 });
                var found = await shelter.Dog.EmptyPathSegment.GetAsync(query => query.QueryParameters.Name = "Rex");
                var ada = await shelter.Dog["ada"].GetAsync();
                await shelter.Dog["rex"].DeleteAsync();
                var left = await shelter.Dog.EmptyPathSegment.GetAsync();
                return $"{made} {string.Join(",", found.Select(dog => $"{dog.Id} {dog.Age}"))}; {ada.Name} {ada.Age}; {left.Count}";
            }
        }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("harper-client-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_generated_client_should_read_and_write_records()
    {
        await using var node = await RestNode.StartAsync("127.0.50.41", Schema);
        var description = Path.Combine(_folder.FullName, "openapi.json");
        await File.WriteAllTextAsync(description, await node.ReadAsync("/openapi"), TestContext.Current.CancellationToken);
        await GenerateAsync(description);

        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = NodeProcess.Basic("admin", "Abc1234!");
        var run = Compile().GetType("Program")!.GetMethod("RunAsync")!;
        Assert.Equal("ada rex 4; Ada 3; 1", await (Task<string>)run.Invoke(null, [http])!);
    }

    private async Task GenerateAsync(string description)
    {
        var start = new ProcessStartInfo("dotnet", ["tool", "run", "kiota", "generate", "-l", "CSharp", "-d", description, "-o", Path.Combine(_folder.FullName, "client"), "-n", "Kennel", "-c", "Shelter"])
        {
            WorkingDirectory = Repository.Root, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        start.Environment["KIOTA_CLI_TELEMETRY_OPTOUT"] = "1";
        using var kiota = Processes.Start(start);
        var (said, failed) = (kiota.StandardOutput.ReadToEndAsync(), kiota.StandardError.ReadToEndAsync());
        await kiota.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(kiota.ExitCode == 0, $"kiota ends with {kiota.ExitCode} (dotnet tool restore installs it): {await said}{await failed}");
    }

    private Assembly Compile()
    {
        var sources = Directory.EnumerateFiles(Path.Combine(_folder.FullName, "client"), "*.cs", SearchOption.AllDirectories).Select(File.ReadAllText).Append(Program);
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(file => MetadataReference.CreateFromFile(file));
        var parsed = new CSharpParseOptions(preprocessorSymbols: ["NETCOREAPP3_1_OR_GREATER", "NETSTANDARD2_1_OR_GREATER"]);
        var compilation = CSharpCompilation.Create(
            "Kennel", sources.Select(source => CSharpSyntaxTree.ParseText(source, parsed)), references, new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
        using var assembly = new MemoryStream();
        var result = compilation.Emit(assembly);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error)));
        return Assembly.Load(assembly.ToArray());
    }
}
