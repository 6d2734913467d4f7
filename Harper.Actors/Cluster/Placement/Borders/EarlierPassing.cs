using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Actors.Writing;
using Harper.Core.Identity;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Borders;

/// <summary>Nodes that do not announce <c>writes-1</c> pass writes only into a strict place, as a question about its table.</summary>
internal sealed record EarlierPassing(HolderQuestion Question, Layout Layout)
{
    public const byte Topic = 60;

    /// <summary>Null: such a node cannot take this write.</summary>
    public static EarlierPassing? For(SpreadTables tables, PendingWrite write, PassedWrite passed)
    {
        if (passed.Hops > 0 || StrictWrites.StrictIn(write) is not [var strict, ..]) return null;
        var spread = tables.Of(write.Database, strict);
        var layout = spread.Routed.Layout;
        var question = new RoutedQuestion(Topic, spread.Self, layout.Id, [], passed.WriteTransaction(new ByteBuilder((int)passed.Request.Bytes + 256)));
        return new EarlierPassing(spread.Question(HolderTopic.Routed) with { Body = question.Write() }, layout);
    }

    public static Task<ReadOnlyMemory<byte>> AnswerAsync(ForwardedWrites writes, RoutedTable table, RoutedQuestion question, CancellationToken cancellation)
    {
        var passed = PassedWrite.ReadTransaction(question.Body.Span) with { Sender = question.Asker, Strict = [table.Table.Name] };
        return writes.AnswerAsync(table.Table.Database, passed, statesCase: false, cancellation);
    }

    public ReadOnlyMemory<byte> OutcomeIn(ReadOnlyMemory<byte> answer, NodeName node) => RoutedAnswer.Read(answer, node, Layout).Body;
}
