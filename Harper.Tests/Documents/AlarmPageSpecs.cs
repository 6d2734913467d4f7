using System.Reflection;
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
        [.. File.ReadLines(Path.Combine(Repository.Root, "docs", "reference", "alarms.md")).Where(line => Row().IsMatch(line))];

    /// <summary>The bold quotations.</summary>
    private static readonly string[] Alarms =
        [.. Rows.SelectMany(row => row.Split('|')[1].Split("**").Where((_, index) => index % 2 == 1)).Select(bold => bold.Trim('`'))];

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
    public void Every_alarm_should_be_raised_by_a_spec_outside_the_long_run()
    {
        var raised = (
            from method in typeof(AlarmPageSpecs).Assembly.GetTypes().SelectMany(type => type.GetMethods())
            from mark in method.GetCustomAttributes<RaisesAlarmAttribute>()
            where method.GetCustomAttribute<FactAttribute>() is { Skip: null } and not LongRunFactAttribute
            from quotation in mark.Quotations
            select quotation).ToList();
        var (untested, unlisted) = (Alarms.Except(raised).ToList(), raised.Except(Alarms).ToList());

        Assert.True(untested.Count == 0, $"Each alarm needs a spec with [RaisesAlarm]:\n{string.Join('\n', untested)}");
        Assert.True(unlisted.Count == 0, $"docs/reference/alarms.md needs these in bold:\n{string.Join('\n', unlisted)}");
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
            let quotations = IsAlarm(node) ? Alarms.Select(alarm => Variable().Split(alarm)) : Quotations
            select (Text: $"{source.File}: {words}", IsListed: quotations.Any(pieces => Has(words, pieces)))).ToList();
        var unlisted = messages.Where(message => !message.IsListed).Select(message => message.Text).ToList();

        Assert.True(messages.Count > Rows.Length, $"Only {messages.Count} warnings were found in the code");
        Assert.True(unlisted.Count == 0, $"docs/reference/alarms.md must quote a few words of each, bold for an alarm:\n{string.Join('\n', unlisted)}");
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
        _ => IsAlarm(node),
    };

    private static bool IsAlarm(SyntaxNode node) => node is YieldStatementSyntax or ArrowExpressionClauseSyntax
        && node.FirstAncestorOrSelf<MemberDeclarationSyntax>()!.ChildTokens().Any(name => name.Text.Contains("Alarms", StringComparison.Ordinal));

    private static string WordsOf(SyntaxNode node) => string.Join('…', node.DescendantTokens()
        .Where(token => token.Kind() is SyntaxKind.StringLiteralToken or SyntaxKind.InterpolatedStringTextToken).Select(token => token.ValueText));

    [GeneratedRegex(@"^\| \**`")]
    private static partial Regex Row();

    [GeneratedRegex(@"\.\.\.|\b[XYDT]\b")]
    private static partial Regex Variable();

    [GeneratedRegex(@"Warning|Alarm|og\.?Error|Level\.Error|Critical")]
    private static partial Regex MayWarn();

    [GeneratedRegex(@"(?:(?:[Ll]og|GetLogger\(\))\.(?:Warning|Error)|\.Log(?:Warning|Error|Critical)|\.Alarm)$")]
    private static partial Regex WarningCall();

    [GeneratedRegex(@"(?<![{\w])[A-Za-z]+")]
    private static partial Regex Word();
}
