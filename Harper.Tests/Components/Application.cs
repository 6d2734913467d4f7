using System.Formats.Tar;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Emit;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>The files of a component by their paths: texts or bytes.</summary>
internal sealed class Application : Dictionary<string, object>
{
    private static readonly Lazy<MetadataReference[]> References = new(() =>
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(file => Path.GetFileName(file).Split('.') is ["System", ..] or ["Microsoft", "Extensions", ..] or ["Harper", "Client", ..]).Select(file => MetadataReference.CreateFromFile(file)),
    ]);

    /// <summary>A component that answers <c>/NAME.txt</c> with a text.</summary>
    public static Application Saying(string name, string text) => new() { ["config.yaml"] = "static:\n  files: web/**\n", [$"web/{name}.txt"] = text };

    public static Application InCSharp(string source)
    {
        const string usings = "global using System; global using System.Linq; global using System.Collections.Generic; global using System.Threading; global using System.Threading.Tasks;";
        var compilation = CSharpCompilation.Create(
            "Kennel", [CSharpSyntaxTree.ParseText(source, path: "Kennel.cs", encoding: Encoding.UTF8), CSharpSyntaxTree.ParseText(usings)], References.Value,
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        using var library = new MemoryStream();
        var result = compilation.Emit(library, options: new EmitOptions(debugInformationFormat: DebugInformationFormat.Embedded));
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return new Application { ["config.yaml"] = "dotnetResource:\n  files: bin/Kennel.dll\n", ["bin/Kennel.dll"] = library.ToArray() };
    }

    public Application With(string path, string text)
    {
        var changed = new Application { [path] = text };
        foreach (var (name, content) in this) changed.TryAdd(name, content);
        return changed;
    }

    public byte[] Pack(params TarEntry[] first)
    {
        using var archive = new MemoryStream();
        using (var tar = new TarWriter(archive))
        {
            foreach (var entry in first) tar.WriteEntry(entry);
            foreach (var (path, content) in this)
                tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, path) { DataStream = new MemoryStream(content as byte[] ?? Encoding.UTF8.GetBytes((string)content)) });
        }
        return archive.ToArray();
    }

    public object Deployment(string project, bool replicated = false, object? restart = null) =>
        new { operation = "deploy_component", project, payload = Pack(), replicated, restart = restart ?? false };

    public string WriteTo(string folder)
    {
        foreach (var (path, content) in this)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(folder, path))!);
            File.WriteAllText(Path.Combine(folder, path), (string)content);
        }
        return folder;
    }
}
