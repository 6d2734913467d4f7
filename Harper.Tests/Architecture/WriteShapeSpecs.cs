using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>Keeps the decisions about a write with its typed result (ADR 19). The compiler says what is a text, whatever it is called.</summary>
[Slow]
public sealed partial class WriteShapeSpecs
{
    private static readonly string[] Searches = ["Contains", "StartsWith", "EndsWith", "IndexOf", "LastIndexOf", "IsMatch", "Match", "Matches"];

    private static readonly string[] ImplicitUsings = ["System", "System.Collections.Generic", "System.Linq", "System.Threading", "System.Threading.Tasks"];

    private static readonly MetadataReference[] Libraries =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(file => Path.GetFileName(file).Split('.') is ["System" or "Akka" or "harper", ..] or ["Harper", not "Tests", ..])
            .Select(file => MetadataReference.CreateFromFile(file)),
    ];

    [Fact]
    public void Of_the_code_that_knows_the_cases_of_a_write_only_one_class_should_read_words() => Assert.Equal(
        ["EarlierAnswers.cs"],
        from file in Repository.ServerSources()
        let text = File.ReadAllText(file)
        where KnowsCases().IsMatch(text) && ReadsWords(text)
        select Path.GetFileName(file));

    [Theory]
    [InlineData("anyName.Contains(\"may not\")", true)]
    [InlineData("error.InnerException!.Message.AsSpan().StartsWith(anyName)", true)]
    [InlineData("System.Text.RegularExpressions.Regex.IsMatch(anyName, \"not\")", true)]
    [InlineData("error.Message == \"Nothing was written\"", true)]
    [InlineData("error.Message is \"Nothing was written\"", true)]
    [InlineData("new List<string>().Contains(anyName)", false)]
    public void A_test_of_words_should_be_found_in_any_spelling(string test, bool isFound) =>
        Assert.Equal(isFound, ReadsWords($"class C {{ bool M(string anyName, Exception error) => {test}; }}"));

    private static bool ReadsWords(string code)
    {
        var file = CSharpSyntaxTree.ParseText(code);
        var usings = CSharpSyntaxTree.ParseText(string.Concat(ImplicitUsings.Select(name => $"global using {name};")));

        // Under this name the file sees the internal types of the server.
        var model = CSharpCompilation.Create("Harper.Tests", [file, usings], Libraries).GetSemanticModel(file);
        return file.GetRoot().DescendantNodes().Any(node => node switch
        {
            SimpleNameSyntax name when Searches.Contains(name.Identifier.Text) && !LooksForName(name) =>
                model.GetSymbolInfo(name).Symbol is IMethodSymbol method
                && method.ReceiverType?.ToDisplayString() is "string" or "System.ReadOnlySpan<char>" or "System.Text.RegularExpressions.Regex",
            LiteralExpressionSyntax { Token.Value: string text } => text.Contains(' ', StringComparison.Ordinal) && IsComparison(node.Parent!),
            _ => false,
        });
    }

    /// <summary>An argument such as <c>$"{table}."</c> has no words of its own.</summary>
    private static bool LooksForName(SimpleNameSyntax method) =>
        method.FirstAncestorOrSelf<InvocationExpressionSyntax>()?.ArgumentList.Arguments is [{ Expression: InterpolatedStringExpressionSyntax sought }, ..]
        && !sought.Contents.OfType<InterpolatedStringTextSyntax>().Any(part => part.TextToken.Text.Any(char.IsLetter));

    private static bool IsComparison(SyntaxNode node) =>
        node.Kind() is SyntaxKind.EqualsExpression or SyntaxKind.NotEqualsExpression or SyntaxKind.ConstantPattern or SyntaxKind.CaseSwitchLabel;

    [GeneratedRegex(@"\bWrite(Case|Result|Policy|OutcomeKind)\b")]
    private static partial Regex KnowsCases();
}
