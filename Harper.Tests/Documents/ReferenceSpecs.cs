using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Documents;

/// <summary>The parts of the manual that are written from the code are current. With HARPER_WRITE_DOCS=1 these specs write them anew.</summary>
public sealed partial class ReferenceSpecs
{
    private static readonly string[] Pages = Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories);

    [Fact]
    public void Every_page_should_say_what_the_code_says() => Assert.All(Pages, page =>
    {
        var text = File.ReadAllText(page);
        var current = LimitFigures.Refresh(Part().Replace(text, part => part.Groups["mark"].Value + ReferenceParts.All[part.Groups["name"].Value]()));
        if (current == text) return;
        if (Environment.GetEnvironmentVariable("HARPER_WRITE_DOCS") is "1")
        {
            File.WriteAllText(page, current);
            return;
        }

        var (stale, right) = text.Split('\n').Zip(current.Split('\n')).First(line => line.First != line.Second);
        Assert.Fail($"It is stale: run HARPER_WRITE_DOCS=1 ./test.sh Documents -- --filter-class '*ReferenceSpecs'\nIt says:  {stale}\nThe code: {right}");
    });

    [Fact]
    public void Every_generated_part_should_stand_on_one_page() => Assert.Equal(
        ReferenceParts.All.Keys.Order(),
        Pages.SelectMany(page => Part().Matches(File.ReadAllText(page))).Select(part => part.Groups["name"].Value).Order());

    [Fact]
    public void A_wrong_limit_should_be_corrected_in_the_unit_of_its_row()
    {
        const string Sources = "<!-- RecordKey.MaxBytes _ mqtt.maxPacketSize harper.log.away-grace SessionTokens.Patience -->";
        Assert.Equal(
            $"| 1 | 1,976 bytes, 5, 16,384 KiB, 168 hours, 2 s or 5 {Sources} | 400 |",
            LimitFigures.Refresh($"| 1 | 5 bytes, 5, 5,000 KiB, 5 hours, 5 s or 5 {Sources} | 400 |"));
    }

    [GeneratedRegex(@"^(?<mark><!-- generated: (?<name>[\w ]+) -->\n).*?(?=^<!-- /generated -->)", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Part();
}
