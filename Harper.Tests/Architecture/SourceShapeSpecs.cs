using System.Text.RegularExpressions;
using System.Xml.Linq;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>The rules of the house that a reviewer would otherwise have to remember: who references whom, and that what comments and documents name exists.</summary>
public sealed partial class SourceShapeSpecs
{
    private static readonly Dictionary<string, string[]> AllowedReferences = new()
    {
        ["Harper.Core"] = [],
        ["Harper.Client"] = ["Microsoft.Extensions.Diagnostics.HealthChecks", "System.Linq.AsyncEnumerable", "System.Text.Json"],
        ["Harper.Embedded"] = ["Harper.Client", "Harper.Host"],
        ["Harper.Aspire.Hosting"] = ["Aspire.Hosting", "Harper.Embedded"],
        ["Harper.Storage.Rocks"] = ["Harper.Core", "RocksDB"],
        ["Harper.Actors"] = ["Harper.Core", "Akka.Cluster", "Akka.Streams", "DotNext.Net.Cluster", "Hyperion"],
        ["Modules/Harper.Bucket"] = [],
        ["Modules/Harper.Migrate"] = ["Npgsql"],
        ["Modules/Harper.Mqtt"] = ["MQTTnet"],
        ["Modules/Harper.Postgres"] = ["Lucene.Net.Analysis.Common", "NodaTime"],
    };

    [Fact]
    public void A_project_should_reference_only_what_its_layer_allows()
    {
        foreach (var (project, allowed) in AllowedReferences)
        {
            var document = XDocument.Load(Path.Combine(Repository.Root, project, Path.GetFileName(project) + ".csproj"));
            var references = document.Descendants("ProjectReference")
                .Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value))
                .Concat(document.Descendants("PackageReference").Select(reference => reference.Attribute("Include")!.Value));
            Assert.Empty(references.Except(allowed));
        }
    }

    [Fact]
    public void The_core_should_not_read_clocks_or_roll_dice()
    {
        var impure = Repository.Sources()
            .Where(file => Repository.Relative(file).Split('/') is ["Harper.Core", ..] or ["Modules", _, "Rules", ..])
            .Where(file => Impure().IsMatch(File.ReadAllText(file)))
            .Select(Repository.Relative);
        Assert.Empty(impure);
    }

    [Fact]
    public void A_spec_should_start_a_process_only_through_the_class_Processes() => Assert.Equal(
        ["Harper.Tests/Support/Processes.cs"],
        Repository.Sources().Where(file => ProcessStart().IsMatch(File.ReadAllText(file))).Where(Repository.IsSpec).Select(Repository.Relative));

    [Fact]
    public void A_document_should_name_only_paths_that_exist()
    {
        var missing =
            from document in Directory.EnumerateFiles(Repository.Root, "*.md", SearchOption.AllDirectories)
            where !document.Contains("/bin/") && !document.Contains("/obj/") && !document.Contains("/node_modules/")
            from Match match in MentionedPath().Matches(File.ReadAllText(document))
            let path = match.Groups[1].Value
            where !File.Exists(Path.Combine(Repository.Root, path)) && !Directory.Exists(Path.Combine(Repository.Root, path))
            select $"{Repository.Relative(document)} names {path}";
        Assert.Empty(missing);
    }

    /// <summary>A reader cannot look up a requirement, difference, rule or decision that the repository does not hold.</summary>
    [Fact]
    public void A_comment_should_refer_only_to_what_the_documents_hold()
    {
        var known = Entry().Matches(Read("Harper.Tests/requirements.md") + Read("docs/reference/differences.md")).Select(entry => entry.Value).ToHashSet();
        known.UnionWith(RuleHead().Matches(Read("docs/internals/rules.md")).Select(rule => "rule " + rule.Groups[1].Value));
        known.UnionWith(Directory.EnumerateFiles(Path.Combine(Repository.Root, "docs", "decisions")).Select(file => "ADR " + Path.GetFileName(file)[..4].TrimStart('0')));
        var unknown =
            from file in Repository.Sources()
            from line in File.ReadLines(file)
            let comment = line.IndexOf("// ", StringComparison.Ordinal)
            where comment >= 0
            from Match reference in Reference().Matches(line[comment..])
            where !known.Contains(RuleOrDecision().Replace(reference.Value, match => match.Value[0] == 'A' ? "ADR " : "rule "))
            select $"{Repository.Relative(file)} refers to {reference.Value}";
        Assert.Empty(unknown);

        static string Read(string document) => File.ReadAllText(Path.Combine(Repository.Root, document));
    }

    [GeneratedRegex(@"(?<!(?<!Diagnostics)\.|\w)Process\.Start\(")]
    private static partial Regex ProcessStart();

    [GeneratedRegex(@"\bR-[A-Z0-9]{3}-\d+|\bD\d+\b")]
    private static partial Regex Entry();

    [GeneratedRegex(@"^(\d+)\. ", RegexOptions.Multiline)]
    private static partial Regex RuleHead();

    /// <summary>The last forms are chapters of documents that were never part of the repository.</summary>
    [GeneratedRegex(@"\bR-[A-Z0-9]{3}-\d+|\bD\d+\b|\b[Rr]ules? \d+|\bADR 0*\d+|\b[WX] ?\d+(\.\d+)+|\b([Aa]rchitecture|[Oo]perations API|[Ww]ire-protocol) \d+")]
    private static partial Regex Reference();

    [GeneratedRegex(@"^([Rr]ules? |ADR 0*)")]
    private static partial Regex RuleOrDecision();

    [GeneratedRegex(@"DateTime(Offset)?\.(Utc)?Now|Stopwatch\.|Environment\.TickCount|Random\.Shared|new Random\(\)|Guid\.NewGuid|File\.(Open|Read|Write)")]
    private static partial Regex Impure();

    [GeneratedRegex(@"`((?:Harper\.[A-Za-z.]+|Modules|docs)/[A-Za-z0-9_./-]+\.(?:cs|md|json|csv))`")]
    private static partial Regex MentionedPath();
}
