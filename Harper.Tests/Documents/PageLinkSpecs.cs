using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Documents;

/// <summary>A reader of the manual gets to every page, and no link leads nowhere.</summary>
public sealed partial class PageLinkSpecs
{
    private static readonly string Docs = Path.Combine(Repository.Root, "docs");

    private static IEnumerable<string> Pages =>
        Directory.EnumerateFiles(Docs, "*.md", SearchOption.AllDirectories).Concat(Directory.EnumerateFiles(Repository.Root, "*.md"))
            .Concat(Directory.EnumerateDirectories(Path.Combine(Repository.Root, "Modules")).SelectMany(module => Directory.EnumerateFiles(module, "*.md")));

    [Fact]
    public void Every_relative_link_should_lead_to_a_file_and_every_anchor_to_a_heading()
    {
        var anchors = Pages.ToDictionary(page => page, AnchorsOf);
        AssertNone(
            from page in Pages
            from link in LinksOf(page)
            where !Path.Exists(link.File) || (link.Anchor.Length > 0 && anchors.GetValueOrDefault(link.File)?.Contains(link.Anchor) != true)
            select $"{Repository.Relative(page)} links to {Repository.Relative(link.File)}#{link.Anchor}".TrimEnd('#'));
    }

    /// <summary>The pages are the files in the folders of docs. Those further down are parts from which a page is written.</summary>
    [Fact]
    public void Every_page_should_be_in_the_table_of_contents()
    {
        var listed = LinksOf(Path.Combine(Docs, "README.md")).Select(link => link.File);
        var pages = Directory.EnumerateDirectories(Docs).SelectMany(folder => Directory.EnumerateFiles(folder, "*.md"));
        AssertNone(pages.Except(listed).Select(page => $"docs/README.md lacks {Repository.Relative(page)}"));
    }

    /// <summary>Released programs print these places, so the files stay.</summary>
    [Fact]
    public void A_file_beside_the_table_of_contents_should_only_lead_to_its_page()
    {
        var signposts = Directory.EnumerateFiles(Docs, "*.md").Where(file => Path.GetFileName(file) != "README.md").ToList();
        Assert.NotEmpty(signposts);
        Assert.All(signposts, file => Assert.Matches(@"\AThis page is now \[[^\]]+\]\([^)]+\)\.\n\z", File.ReadAllText(file)));
    }

    [Fact]
    public void Every_alert_should_have_a_row_that_links_to_what_to_do()
    {
        var rules = File.ReadLines(Path.Combine(Repository.Root, "deploy", "monitoring", "alerts.yml"));
        var alerts = rules.Select(line => line.Split("- alert: ")).Where(parts => parts.Length == 2).Select(parts => parts[1]).ToList();
        var page = File.ReadAllText(Path.Combine(Docs, "operate", "monitoring.md"));
        Assert.NotEmpty(alerts);
        Assert.All(alerts, alert => Assert.Matches($@"\n\| [^|]*`{alert}`[^|]*\|[^|]+\|[^|]*\]\(", page));
    }

    /// <summary>Assert.Empty would show only the beginning of the first few.</summary>
    private static void AssertNone(IEnumerable<string> faults)
    {
        if (string.Join('\n', faults) is { Length: > 0 } all) Assert.Fail(all);
    }

    private static IEnumerable<(string File, string Anchor)> LinksOf(string page) =>
        from Match link in RelativeLink().Matches(CodeSpan().Replace(ProseOf(page), "code"))
        let path = link.Groups["path"].Value
        select (path.Length == 0 ? page : Path.GetFullPath(path, Path.GetDirectoryName(page)!), link.Groups["anchor"].Value);

    /// <summary>The anchors as GitHub and the site make them. A heading that comes again gets a number.</summary>
    private static HashSet<string> AnchorsOf(string page) =>
    [
        .. Heading().Matches(ProseOf(page))
            .Select(heading => NotInAnchor().Replace(heading.Groups[1].Value, "").Replace(' ', '-').ToLowerInvariant())
            .GroupBy(anchor => anchor)
            .SelectMany(same => same.Select((anchor, before) => before == 0 ? anchor : $"{anchor}-{before}")),
    ];

    private static string ProseOf(string page) => CodeBlock().Replace(File.ReadAllText(page), "");

    [GeneratedRegex(@"^ *(`{3,}).*?^ *\1$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"(`+)[^\n]+?\1")]
    private static partial Regex CodeSpan();

    [GeneratedRegex(@"\]\((?![a-z]+:)(?<path>[^)#\s]*)(#(?<anchor>[^)\s]*))?\)")]
    private static partial Regex RelativeLink();

    [GeneratedRegex(@"^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"\]\([^)]*\)|[^\w -]")]
    private static partial Regex NotInAnchor();
}
