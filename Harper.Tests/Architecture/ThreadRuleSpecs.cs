using Harper.Actors.Commit;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Tests.Support;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>Only the classes that the table of threads in ARCHITECTURE.md names may block their thread.</summary>
public sealed class ThreadRuleSpecs
{
    private static readonly string[] Waits = ["Wait", "WaitOne", "WaitAll", "WaitAny", "WaitForPendingFinalizers", "Sleep", "SpinUntil", "RunSynchronously"];

    [Fact, Slow]
    public void The_classes_that_block_should_be_those_that_the_table_of_threads_names()
    {
        var named = File.ReadLines(Path.Combine(Repository.Root, "ARCHITECTURE.md"))
            .SkipWhile(line => line != "### Threads").Skip(1).TakeWhile(line => !line.StartsWith('#'))
            .Where(line => line.StartsWith('|')).SelectMany(row => row.Split('|')[^2].Split('`').Where((_, index) => index % 2 == 1));
        var blocking = Repository.ServerSources().Where(file => Blocks(File.ReadAllText(file)))
            .Select(file => Path.GetFileNameWithoutExtension(file));
        Assert.Equal(string.Join(' ', named.Distinct().Order(StringComparer.Ordinal)), string.Join(' ', blocking.Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task A_read_should_not_wait_for_holders_in_the_turn_of_a_writer()
    {
        var committed = new TaskCompletionSource<CommitResult>();
        var reading = committed.Task.ContinueWith(
            _ => new LentRecords().Wait(cancellation => new TaskCompletionSource().Task.WaitAsync(Wait.Deadline, cancellation)),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        await Task.Run(() => WritersTurn.Answer(committed, new CommitResult.Applied(true)), TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<InvalidOperationException>(() => reading);
    }

    [Theory]
    [InlineData("task.GetAwaiter().GetResult();", true)]
    [InlineData("turn?.Wait(patience);", true)]
    [InlineData("Thread.Sleep(1);", true)]
    [InlineData("thread.Join();", true)]
    [InlineData("var rows = ReadAsync(key).Result;", true)]
    [InlineData("var rows = ReadAsync(key).AsTask().Result;", true)]
    [InlineData("await turn.WaitAsync(); // no Thread.Sleep(1)", false)]
    [InlineData("var text = string.Join(',', message.Result);", false)]
    public void A_call_that_blocks_should_be_told_from_one_that_does_not(string code, bool blocks) => Assert.Equal(blocks, Blocks(code));

    private static bool Blocks(string code) =>
        Waits.Concat(["Join()", "Result", "GetResult()"]).Any(word => code.Contains("." + word, StringComparison.Ordinal))
        && CSharpSyntaxTree.ParseText(code).GetRoot().DescendantNodes().Any(Blocks);

    private static bool Blocks(SyntaxNode node) => node switch
    {
        InvocationExpressionSyntax call => Waits.Contains(NameOf(call)) || (NameOf(call) is "Join" or "GetResult" && call.ArgumentList.Arguments.Count == 0),
        MemberAccessExpressionSyntax { Name.Identifier.Text: "Result", Expression: InvocationExpressionSyntax call } =>
            NameOf(call) is "AsTask" || NameOf(call).EndsWith("Async", StringComparison.Ordinal),
        _ => false,
    };

    private static string NameOf(InvocationExpressionSyntax call) => call.Expression switch
    {
        MemberAccessExpressionSyntax member => member.Name.Identifier.Text,
        MemberBindingExpressionSyntax member => member.Name.Identifier.Text,
        IdentifierNameSyntax name when name.Identifier.Text.EndsWith("Async", StringComparison.Ordinal) => name.Identifier.Text,
        _ => "",
    };
}
