using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Documents;

/// <summary>The guides as a reader takes them, all on one node. Their commands need curl, mosquitto_pub, mosquitto_sub and psql.</summary>
[StartsProcesses]
public sealed class GuideSpecs(ReaderTerminal terminal) : IClassFixture<ReaderTerminal>
{
    public static TheoryData<string> Pages =>
        [.. ExampleSpecs.All.Where(example => example.IsTyped).Select(example => example.Page).Except([ReaderTerminal.FirstPage])];

    [Theory, MemberData(nameof(Pages))]
    public Task The_commands_of_a_page_should_answer_as_it_shows(string page) => terminal.FollowAsync(page);
}
