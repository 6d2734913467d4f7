using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Loader;
using Harper.Client;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Xunit;

[assembly: InternalsVisibleTo(Harper.Tests.Client.Compiler.ProgramName)]

namespace Harper.Tests.Client;

/// <summary>Compiles a program as a project does that references the client as a plain file, with warnings as errors.</summary>
internal sealed record Compiler
{
    /// <summary>An assembly of this name may use the helpers of the specs.</summary>
    public const string ProgramName = "Harper.Tests.Compiled";

    private static readonly string[] Usings =
        ["System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Threading", "System.Threading.Tasks"];

    private static readonly MetadataReference[] Libraries =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(file => Path.GetFileName(file).Split('.')
                is ["System" or "xunit" or "harper" or "netstandard", ..] or ["Microsoft", "Extensions" or "AspNetCore" or "Bcl", ..]
                or ["Harper", not "Client", ..])
            .Select(file => MetadataReference.CreateFromFile(file)),
    ];

    private static readonly Lazy<ISourceGenerator[]> Generators = new(() =>
    [
        Generator("System.Text.Json.SourceGeneration", "JsonSourceGenerator"),
        Generator("System.Text.RegularExpressions.Generator", "RegexGenerator"),
        Generator("Microsoft.Extensions.Logging.Generators", "LoggerMessageGenerator"),
    ]);

    public static byte[] TodaysClient { get; } = File.ReadAllBytes(typeof(HarperClient).Assembly.Location);

    public string Name { get; init; } = ProgramName;

    /// <summary>Null: the client itself is compiled.</summary>
    public byte[]? Client { get; init; } = TodaysClient;

    public OptimizationLevel Level { get; init; } = OptimizationLevel.Release;

    public LanguageVersion Language { get; init; } = LanguageVersion.CSharp14;

    public OutputKind Kind { get; init; } = OutputKind.DynamicallyLinkedLibrary;

    /// <summary>The framework's generators for JSON, regular expressions and logging run first.</summary>
    public bool Generates { get; init; }

    /// <param name="client">Null: today's.</param>
    public static Assembly Load(byte[] program, byte[]? client = null)
    {
        var context = new AssemblyLoadContext(ProgramName);
        if (client is not null) context.LoadFromStream(new MemoryStream(client));
        return context.LoadFromStream(new MemoryStream(program));
    }

    public Compilation Read(params IEnumerable<string> sources)
    {
        var language = new CSharpParseOptions(Language);
        var trees = sources.Append(string.Concat(Usings.Select(name => $"global using {name};"))).Select(text => CSharpSyntaxTree.ParseText(text, language));
        // The SDK leaves out the two warnings about versions of assemblies too.
        var options = new CSharpCompilationOptions(
            Kind, optimizationLevel: Level, nullableContextOptions: NullableContextOptions.Enable, generalDiagnosticOption: ReportDiagnostic.Error,
            specificDiagnosticOptions: [new("CS1701", ReportDiagnostic.Suppress), new("CS1702", ReportDiagnostic.Suppress)], concurrentBuild: false);
        Compilation program = CSharpCompilation.Create(
            Name, trees, Client is null ? Libraries : [.. Libraries, MetadataReference.CreateFromImage(Client)], options);
        if (Generates) CSharpGeneratorDriver.Create(Generators.Value, parseOptions: language).RunGeneratorsAndUpdateCompilation(program, out program, out _);
        return program;
    }

    public byte[] Build(params IEnumerable<string> sources)
    {
        using var image = new MemoryStream();
        var result = Read(sources).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(one => one.Severity == DiagnosticSeverity.Error).Take(20)
            .Select(one => $"{one}\n    {one.Location.SourceTree?.GetText().Lines.GetLineFromPosition(one.Location.SourceSpan.Start)}")));
        return image.ToArray();
    }

    private static ISourceGenerator Generator(string library, string name)
    {
        var pack = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "packs", "Microsoft.NETCore.App.Ref");
        var file = Path.Combine(Directory.GetDirectories(pack, $"{Environment.Version.Major}.*").Max()!, "analyzers", "dotnet", "cs", library + ".dll");
        return ((IIncrementalGenerator)Activator.CreateInstance(Assembly.LoadFrom(file).GetType($"{library}.{name}", throwOnError: true)!)!)
            .AsSourceGenerator();
    }
}
