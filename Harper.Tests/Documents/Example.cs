using System.Text.RegularExpressions;
using Harper.Tests.Support;

namespace Harper.Tests.Documents;

/// <summary>A fenced block of a page. The marks after its language say how it is run (docs/internals/developing.md).</summary>
/// <param name="Page">The path below docs.</param>
internal sealed partial record Example(string Page, string Language, IReadOnlyDictionary<string, string> Marks, string Text)
{
    private static readonly string Docs = Path.Combine(Repository.Root, "docs");

    public bool IsTyped => Language == "console" && Marks.Keys.All(mark => mark == "retry");

    public bool IsCompiled => Language == "csharp" && Marks.Count == 0;

    /// <summary>Each command of a transcript, with the output that the page shows for it.</summary>
    public IEnumerable<(string Command, string Output)> Steps =>
        Step().Matches(Text).Select(step => (step.Groups["command"].Value, step.Groups["output"].Value));

    public bool HasOnlySteps =>
        Step().Replace(Text, "").Length == 0;

    public static IEnumerable<string> PagesIn(string folder) =>
        Directory.EnumerateFiles(Path.Combine(Docs, folder), "*.md").Select(file => Path.GetRelativePath(Docs, file)).Order();

    public static IEnumerable<Example> On(string page) =>
        from Match block in Block().Matches(File.ReadAllText(Path.Combine(Docs, page)))
        let marks = Mark().Matches(block.Groups["marks"].Value).ToDictionary(mark => mark.Groups["name"].Value, mark => mark.Groups["value"].Value.Trim('"'))
        select new Example(page, block.Groups["language"].Value, marks, block.Groups["text"].Value);

    [GeneratedRegex(@"^ *(?<fence>`{3,}|~{3,})(?<language>\S*)(?<marks>.*)\n(?<text>(.*\n)*?) *\k<fence>$", RegexOptions.Multiline)]
    private static partial Regex Block();

    [GeneratedRegex("""(?<name>\w+)(=(?<value>"[^"]*"|\S+))?""")]
    private static partial Regex Mark();

    /// <summary>A command goes on in the next line within quotes, and after a backslash or a pipe.</summary>
    [GeneratedRegex("""^\$ (?<command>(?>'[^']*'|"(\\[\s\S]|[^"\\])*"|\\[\s\S]|\|\n| #.*|[^\n'"])+)\n(?<output>((?!\$ ).*\n)*)""", RegexOptions.Multiline)]
    private static partial Regex Step();
}
