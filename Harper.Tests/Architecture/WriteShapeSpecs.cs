using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>Keeps the decisions about a write with its typed result (ADR 19).</summary>
public sealed partial class WriteShapeSpecs
{
    [Fact]
    public void Of_the_code_that_knows_the_cases_of_a_write_only_one_class_should_read_words() => Assert.Equal(
        ["EarlierAnswers.cs"],
        from file in Repository.Sources()
        where !Repository.IsSpec(file)
        let text = File.ReadAllText(file)
        where KnowsCases().IsMatch(text) && ReadsWords().IsMatch(text)
        select Path.GetFileName(file));

    [GeneratedRegex(@"\bWrite(Case|Result|Policy|OutcomeKind)\b")]
    private static partial Regex KnowsCases();

    [GeneratedRegex(@"\b([Mm]essage|words|refusal|reason|failure|answer)[?!]?\.(Contains|StartsWith|EndsWith|IndexOf)\(")]
    private static partial Regex ReadsWords();
}
