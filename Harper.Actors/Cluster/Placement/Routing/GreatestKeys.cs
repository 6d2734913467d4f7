using Harper.Actors.Operations.Data;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Routing;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Routing;

/// <summary>Finds the greatest key of a node's range on all nodes, because a node holds only some of the records for which it has counted the keys.</summary>
internal static class GreatestKeys
{
    public const byte Topic = 30;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <returns>The first key after all that were found, and whether a holder of every record has answered.</returns>
    public static async Task<(double Next, bool IsComplete)> AskAsync(RoutedTable routed, KeyRange range, CancellationToken cancellation)
    {
        var (members, question) = (routed.Members, new ByteBuilder(16).Double(range.First).Double(range.Last).WrittenMemory);
        var asked = await Task.WhenAll(members.Where(routed.IsPresent).Select(node => routed.AskAsync(node, Topic, question, Patience, cancellation)))
            .ConfigureAwait(false);
        var answers = asked.Select(each => each.Answer).OfType<RoutedAnswer>().Where(answer => answer.Body.Length == sizeof(double)).ToList();
        var next = answers.Select(answer => new ByteParser(answer.Body.Span).Double()).Where(key => key <= range.Last).DefaultIfEmpty(range.First).Max();
        return (next, Completeness.OfTable([.. answers.Select(answer => answer.Header)], answers.Count == members.Length));
    }

    public static Task<ReadOnlyMemory<byte>> AnswerAsync(RoutedTable routed, RoutedQuestion question)
    {
        var parser = new ByteParser(question.Body.Span);
        var range = new KeyRange(parser.Double(), parser.Double());
        using var view = routed.Table.Database.OpenView();
        var table = routed.Table.In(view.Catalog) ?? throw OperationError.NotFound("it has dropped the table");

        // A write that was forwarded into a strict place has left its mark there, and not on the node that generated its key.
        var next = Math.Max(GeneratedKeys.AfterGreatest(view, table, range), routed.Table.Database.Engine.GeneratedTo(table, range.First) + 1);
        return Task.FromResult<ReadOnlyMemory<byte>>(new ByteBuilder(8).Double(next).WrittenMemory);
    }
}
