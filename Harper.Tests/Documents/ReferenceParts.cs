using System.Text.RegularExpressions;
using Harper.Core.Configuration;
using Harper.Core.Metrics;
using Harper.Core.Operations.Manual;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Tests.Support;
using YamlDotNet.RepresentationModel;

namespace Harper.Tests.Documents;

/// <summary>Writes the catalogues of the code as Markdown. A page asks for a part by its name, in a comment that <see cref="ReferenceSpecs"/> reads.</summary>
internal static partial class ReferenceParts
{
    public static readonly Dictionary<string, Func<string>> All = new()
    {
        ["operations"] = () => string.Concat(Subjects.Select(subject => $"\n## {subject.Key}\n" + string.Concat(subject.Select(Operation)))),
        ["index of operations"] = () => Table(
            ["Subject", "Operations"], Subjects,
            subject => [subject.Key, string.Join(", ", subject.Select(page => $"[{page.Name}](operation-list.md#{page.Name})"))]),
        ["operations that no role can list"] = () =>
            Names(OperationManual.Pages.Select(page => page.Name).Where(name => !OperationGroups.MayDelegate(name))) + "\n",
        ["keys"] = Keys,
        ["metrics"] = () => Table(
            ["Metric", "Kind", "Labels", "Meaning"], MetricCatalogue.All,
            metric => [$"`{metric.PrometheusName}`", metric.KindName, string.Join(", ", metric.LabelNames), metric.Help]),
        ["alerts"] = Alerts,
        ["refused combinations"] = () => Combinations("The refusal", isRefused: true),
        ["different combinations"] = () => Combinations("What happens", isRefused: false),
    };

    private static IEnumerable<IGrouping<string, OperationPage>> Subjects => OperationManual.Pages.GroupBy(page => page.Subject);

    private static string Operation(OperationPage page)
    {
        var text = $"\n### {page.Name}\n\n{Plain(page.Summary)}{(page.Aliases.IsEmpty ? "" : $" Also called {Names(page.Aliases)}.")}\n";
        if (!page.Fields.IsEmpty)
        {
            text += "\n" + Table(
                ["Field", "Type", "Meaning"], page.Fields,
                field => [$"`{field.Name}`", field.Kind + (field.IsRequired ? ", required" : ""), Plain(field.Meaning)]);
        }

        return page.Example == "{}" ? text : $"{text}\n```json\n{{\"operation\": \"{page.Name}\", {page.Example[1..]}\n```\n";
    }

    private static string Keys()
    {
        var keys = ConfigCatalogue.Keys.ToLookup(key => key.Service);
        var sections = keys[ConfigService.Served].GroupBy(key => key.Parts.Length > 1 ? key.Parts[0] : "Top level").Select(section =>
            $"\n### {section.Key}\n\n" + Table(
                ["Key", "What it does", "Allowed", "Default"], section,
                key => [$"`{key.Path}`", key.Says, Allowed(key), key.Default is null ? "" : $"`{key.Default}`"]));
        return string.Concat(sections) + $"""

            ### Keys without effect

            These keys are not supported yet, and the node warns at startup if one of them asks for something:
            {Names(keys[ConfigService.NotYet].Select(key => key.Path))}.

            These are accepted so that a file of the original works, but have nothing to change here:
            {Names(keys[ConfigService.WithoutEffect].Select(key => key.Path))}.

            """;
    }

    /// <summary>The page explains these kinds once, under Values.</summary>
    private static string Allowed(ConfigKey key) => key.Kind switch
    {
        ConfigKind.Port => "a port",
        ConfigKind.Duration or ConfigKind.TokenLife => "a duration",
        ConfigKind.Size => key.Min > 0 ? $"a size, at least {key.Min}" : "a size",
        _ => key.Allowed.Replace(", or a number with a unit such as 30s", "", StringComparison.Ordinal),
    };

    private static string Alerts()
    {
        var yaml = new YamlStream();
        using var file = File.OpenText(Path.Combine(Repository.Root, "deploy", "monitoring", "alerts.yml"));
        yaml.Load(file);
        var rules = ((YamlSequenceNode)yaml.Documents[0].RootNode["groups"]).SelectMany(group => (YamlSequenceNode)group["rules"]);
        return Table(["Alert", "Meaning", "What to do"], rules, rule =>
        [
            $"`{rule["alert"]}`",
            Label().Replace($"{rule["annotations"]["summary"]}", label => label.Groups[1].Value == "instance" ? "*node*" : $"*{label.Groups[1]}*"),
            LinkTo($"{rule["annotations"]["runbook"]}"),
        ]);
    }

    /// <summary>The link is named after its anchor, and leads from docs/operate, where the table of alerts stands.</summary>
    private static string LinkTo(string runbook)
    {
        var words = runbook.Split('#')[1].Replace('-', ' ');
        return $"[{char.ToUpperInvariant(words[0])}{words[1..]}]({Path.GetRelativePath("docs/operate", runbook)})";
    }

    private static string Combinations(string result, bool isRefused) => Table(
        ["With", "Feature", result], Exclusions.All.Where(each => each.IsRefused == isRefused).OrderBy(each => (each.Kind == TableKinds.Plain, each.Kind)),
        each => [each.With, each.Title, each.Say("X", "Y")]);

    private static string Table<T>(string[] head, IEnumerable<T> rows, Func<T, string[]> cells) =>
        Row(head) + string.Concat(head.Select(_ => "|---")) + "|\n" + string.Concat(rows.Select(cells).Select(Row));

    private static string Row(string[] cells) => $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", "\\|", StringComparison.Ordinal)))} |\n";

    private static string Names(IEnumerable<string> names) => string.Join(", ", names.Order(StringComparer.Ordinal).Select(name => $"`{name}`"));

    /// <summary>The help is written for a terminal, so its stars and underscores are no Markdown.</summary>
    private static string Plain(string help) => Markup().Replace(help, @"\$0");

    [GeneratedRegex(@"[*<\\]|_(?=_)|(?<=_)_")]
    private static partial Regex Markup();

    [GeneratedRegex(@"\{\{ \$labels\.(\w+) \}\}")]
    private static partial Regex Label();
}
