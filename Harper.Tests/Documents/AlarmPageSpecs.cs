using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Harper.Tests.Documents;

/// <summary>An operator who searches docs/reference/alarms.md for the words of a warning finds them, and a link to what to do.</summary>
[Slow]
public sealed partial class AlarmPageSpecs
{
    /// <summary>A message with fewer words of its own only passes on a text that is made elsewhere.</summary>
    private const int FewestWords = 4;

    private static readonly string[] Rows =
        [.. File.ReadLines(Path.Combine(Repository.Root, "docs", "reference", "alarms.md")).Where(line => line.StartsWith("| `", StringComparison.Ordinal))];

    /// <summary>Each quotation in the first column, as the fixed pieces between its names and dots.</summary>
    private static readonly string[][] Quotations =
    [
        .. from row in Rows
           from quoted in row.Split('|')[1].Split('`').Where((_, index) => index % 2 == 1)
           select Variable().Split(quoted),
    ];

    private static IEnumerable<(string File, string Text)> Server =>
        from file in Repository.ServerSources()
        select (Path.GetFileName(file), File.ReadAllText(file));

    [Fact]
    public void Every_alarm_should_link_to_what_to_do()
    {
        Assert.NotEmpty(Rows);
        Assert.All(Rows, row => Assert.Contains("](", row, StringComparison.Ordinal));
    }

    [Fact]
    public void The_page_should_quote_only_words_that_the_code_has()
    {
        var lines = Server.SelectMany(source => source.Text.Split('\n')).Where(line => line.Contains('"', StringComparison.Ordinal)).ToList();
        var stale = Quotations.Where(pieces => !lines.Exists(line => Has(line, pieces))).Select(pieces => string.Join("...", pieces)).ToList();
        Assert.True(stale.Count == 0, $"docs/reference/alarms.md quotes what no message says:\n{string.Join('\n', stale)}");
    }

    [Fact]
    public void A_warning_or_an_alarm_that_is_worded_where_it_is_raised_should_have_a_row()
    {
        var messages = (
            from source in Server
            where MayWarn().IsMatch(source.Text)
            from node in CSharpSyntaxTree.ParseText(source.Text).GetRoot().DescendantNodes()
            where Warns(node)
            let words = WordsOf(node)
            where Word().Count(words) >= FewestWords
            select $"{source.File}: {words}").ToList();
        var unlisted = messages.Where(message => !Quotations.Any(pieces => Has(message, pieces))).ToList();

        Assert.True(messages.Count > Rows.Length, $"Only {messages.Count} warnings were found in the code");
        Assert.True(unlisted.Count == 0, $"docs/reference/alarms.md needs a row that quotes a few words of each:\n{string.Join('\n', unlisted)}");
    }

    private static bool Has(string text, string[] pieces)
    {
        var at = 0;
        foreach (var piece in pieces)
        {
            at = text.IndexOf(piece, at, StringComparison.Ordinal);
            if (at < 0) return false;
            at += piece.Length;
        }

        return true;
    }

    private static bool Warns(SyntaxNode node) => node switch
    {
        InvocationExpressionSyntax call => WarningCall().IsMatch(call.Expression.ToString())
            || call.ArgumentList.Arguments.Any(argument => argument.ToString() is "isAlarm: true" or "LogLevel.Warning" or "LogLevel.Error"),
        AttributeSyntax attribute => MayWarn().IsMatch(attribute.ToString()),
        YieldStatementSyntax or ArrowExpressionClauseSyntax => node.FirstAncestorOrSelf<MemberDeclarationSyntax>()!.ChildTokens()
            .Any(name => name.Text.Contains("Alarms", StringComparison.Ordinal)),
        _ => false,
    };

    private static string WordsOf(SyntaxNode node) => string.Join('…', node.DescendantTokens()
        .Where(token => token.Kind() is SyntaxKind.StringLiteralToken or SyntaxKind.InterpolatedStringTextToken).Select(token => token.ValueText));

    [GeneratedRegex(@"\.\.\.|\b[XYDT]\b")]
    private static partial Regex Variable();

    [GeneratedRegex(@"Warning|Alarm|og\.?Error|Level\.Error|Critical")]
    private static partial Regex MayWarn();

    [GeneratedRegex(@"(?:(?:[Ll]og|GetLogger\(\))\.(?:Warning|Error)|\.Log(?:Warning|Error|Critical)|\.Alarm)$")]
    private static partial Regex WarningCall();

    [GeneratedRegex(@"(?<![{\w])[A-Za-z]+")]
    private static partial Regex Word();
}
