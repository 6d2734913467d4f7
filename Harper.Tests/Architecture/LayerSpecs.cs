using Harper.Tests.Support;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>The top-level folders of the core and of the actors are layers (ARCHITECTURE.md). Namespaces do not show them, so the compiler is asked.</summary>
[Slow]
public sealed class LayerSpecs
{
    [Theory]
    [InlineData("Harper.Core", "Values Tables Store Queries Replication Api")]
    [InlineData("Harper.Actors", "Runtime Databases Cluster Data Api Node")]
    public void A_file_should_name_no_type_of_a_higher_layer(string project, string fromTheBottom)
    {
        var layers = fromTheBottom.Split(' ');
        var files = Repository.Sources().Where(file => Repository.Relative(file).StartsWith(project + "/", StringComparison.Ordinal))
            .Select(file => CSharpSyntaxTree.ParseText(File.ReadAllText(file), new(documentationMode: DocumentationMode.None), Repository.Relative(file)))
            .ToList();
        Assert.Equal(layers.Order(), files.Select(FolderOf).Distinct().Order());

        var references = new[] { typeof(object).Assembly, typeof(Harper.Core.Values.Shape).Assembly }.Where(assembly => assembly.GetName().Name != project);
        var compilation = CSharpCompilation.Create(project, files, references.Select(assembly => MetadataReference.CreateFromFile(assembly.Location)));
        var declared = compilation.GetSymbolsWithName(_ => true, SymbolFilter.Type, TestContext.Current.CancellationToken)
            .Where(type => type.ContainingType is null).ToLookup(type => type.Name, type => LayerOf(type.Locations[0].SourceTree!));

        // Binding is slow, so only names that a higher layer declares are bound.
        var upwards =
            from file in files
            let model = compilation.GetSemanticModel(file)
            from name in file.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
            where declared[name.Identifier.Text].Any(layer => layer > LayerOf(file))
            let home = (model.GetSymbolInfo(name).Symbol as INamedTypeSymbol)?.Locations.FirstOrDefault()?.SourceTree
            where home is not null && LayerOf(home) > LayerOf(file)
            select $"{file.FilePath} names {name.Identifier} of {home.FilePath}";
        if (string.Join('\n', upwards.Distinct()) is { Length: > 0 } found) Assert.Fail(found);

        int LayerOf(SyntaxTree file) => Array.IndexOf(layers, FolderOf(file));
    }

    private static string FolderOf(SyntaxTree file) => file.FilePath.Split('/')[1];
}
