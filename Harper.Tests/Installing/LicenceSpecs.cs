using System.Xml.Linq;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Installing;

/// <summary>Every package is made from the built program, so its folder <c>licenses</c> is what users get.</summary>
public sealed class LicenceSpecs
{
    private static readonly string Folder = Path.Combine(Shell.Built, "licenses");

    [Fact]
    public void Every_library_should_come_with_the_text_of_its_licence()
    {
        var (texts, notice) = (File.ReadAllText(Path.Combine(Folder, "licence-texts.txt")), File.ReadAllText(Path.Combine(Repository.Root, "NOTICE")));
        Assert.All(Directory.GetDirectories(Folder), library =>
        {
            var name = Path.GetFileName(library);
            var licence = XDocument.Load(Directory.GetFiles(library, "*.nuspec.txt")[0]).Descendants().FirstOrDefault(fact => fact.Name.LocalName == "license");
            var hasOwn = Directory.GetFiles(library).Any(file => Path.GetFileName(file).StartsWith("licen", StringComparison.OrdinalIgnoreCase));
            var isAdded = licence?.Value.Split(" OR ").Any(id => texts.Contains($"===== {(id == "MIT-0" ? "MIT" : id)} =====", StringComparison.Ordinal));
            Assert.True(hasOwn || (isAdded ?? texts.Contains(name, StringComparison.Ordinal)), $"add the licence of {name} to deploy/nuget/licence-texts.txt");
            if (licence?.Value.Contains("MPL", StringComparison.Ordinal) == true) Assert.Contains(name, notice, StringComparison.Ordinal);
        });
        string[] compiledIn = ["RocksDB", "LevelDB", "Snappy", "LZ4", "Zstandard", "bzip2", "zlib"];
        Assert.All(compiledIn, inner => Assert.Contains(inner, texts, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Cronos/LICENSE.txt")]
    [InlineData("Newtonsoft.Json/LICENSE.md.txt")]
    [InlineData("OpenTelemetry/THIRD-PARTY-NOTICES.TXT.txt")]
    public void The_notices_of_a_package_should_be_copied_in_whatever_case_they_are_named(string file) => Assert.True(File.Exists(Path.Combine(Folder, file)));
}
