using Harper.Actors.Residency;
using Harper.Core.Operations;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>Answers the questions of other nodes about a routed table, each with this node's header.</summary>
internal static class RoutedAnswers
{
    /// <summary>Asks for the header alone.</summary>
    public const byte Header = 10;

    private const int LongestWaitMs = 1000;

    public static Task<RoutedAnswer> AnswerAsync(RoutedTable table, RoutedQuestion question, CancellationToken cancellation) =>
        AnswerAsync(table, question, () => BodyAsync(table, question, cancellation), cancellation);

    /// <summary>The same with a body that the asker makes, which is this node.</summary>
    public static async Task<RoutedAnswer> AnswerAsync(
        RoutedTable table, RoutedQuestion question, Func<Task<ReadOnlyMemory<byte>>> makeBody, CancellationToken cancellation)
    {
        if (table.Routing is null) throw new OperationError(503, "it does not route the table");
        LateVersions.AskFor(table, question.AtLeast);
        for (int waited = 0, pause = 1; !HasReceived(table, question) && waited < LongestWaitMs; waited += pause, pause = Math.Min(pause * 2, 50))
            await table.Table.Holders.PauseAsync(pause, cancellation).ConfigureAwait(false);

        var isApart = table.Reunion.Awaits(question.Asker) || (table.Layout.IsScattered && table.Reunion.IsCrossedBy(question.AtLeast));

        // Subscribers ask for the header alone, and must not stall behind a replica whose clock is slow.
        var hasReached = question.Topic == Header ? HasReceived(table, question) : RoutedReads.Shows(table, question.AtLeast);
        var before = table.Header() with { HasReached = hasReached };
        var body = await makeBody().ConfigureAwait(false);
        var after = table.Header();

        // Rows may come and go while the body is made, so the header must hold both before and after that.
        var isSame = before.LayoutId == after.LayoutId && before.Relied == after.Relied;
        var header = after with
        {
            HasReached = before.HasReached,
            IsProven = before.IsProven && after.IsProven && before.LayoutId == after.LayoutId,
            IsBehind = before.IsBehind || after.IsBehind,
            IsReturning = before.IsReturning || isApart,

            // A record may get another first holder while no node drops a row.
            QuietMs = question.Topic is ReadAnswers.Rest or ReadAnswers.TwinCheck ? Math.Min(after.QuietMs, table.Keeper.RestedMs) : after.QuietMs,
            Relied = isSame ? after.Relied : before.Relied.IsEmpty || after.Relied.IsEmpty ? [] : [.. before.Relied.Except(after.Relied), .. after.Relied],
        };
        return new RoutedAnswer(header, body);
    }

    private static Task<ReadOnlyMemory<byte>> BodyAsync(RoutedTable table, RoutedQuestion question, CancellationToken cancellation) => question.Topic switch
    {
        Header when table.Routing is not null && !cancellation.IsCancellationRequested => Task.FromResult(ReadOnlyMemory<byte>.Empty),

        // 20 to 29: the keeper.
        >= 20 and < 30 => Keeping.KeeperAnswers.AnswerAsync(table, question, cancellation),

        // 30 to 39: writes.
        LateVersions.Topic => LateVersions.AnswerAsync(table, question),
        HeldWrites.Topic => HeldWrites.AnswerAsync(table, question),
        GreatestKeys.Topic => GreatestKeys.AnswerAsync(table, question),

        // 40 to 49, and 70 to 79: reads.
        (>= ReadAnswers.Rows and <= ReadAnswers.MergedTally) or ReadAnswers.Sum => ReadAnswers.AnswerAsync(table, question),
        ReadAnswers.TwinCheck => Task.FromResult(Twins.Answer(table, question)),
        ReadAnswers.Kinds => Task.FromResult(ReplicaKinds.Answer(table.Table, question.Body)),
        ReadAnswers.Blocks => Task.FromResult(RoutedShares.Answer(
            table, question.LayoutId, Core.Sql.Sharing.ShareQuestion.Read(question.Body, table.Table.Database.Engine.Dialect))?.Write() ?? default),

        // 50 to 59: subscribers.
        >= 50 and < 60 => Following.FollowAnswers.AnswerAsync(table, question, cancellation),

        >= 60 and < 70 => Borders.BorderAnswers.AnswerAsync(table, question, cancellation),

        _ => throw OperationError.Bad(HolderAnswers.UnknownTopic),
    };

    private static bool HasReceived(RoutedTable table, RoutedQuestion question) => question.AtLeast.IsEmpty
        || (table.Table.Database.Engine.Positions.Through is var through && question.AtLeast.All(each => through.GetValueOrDefault(each.Key) >= each.Value));
}
