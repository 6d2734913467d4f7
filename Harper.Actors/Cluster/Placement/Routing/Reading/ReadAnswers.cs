using Harper.Core.Operations;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>Answers the readers of other nodes from what this node has itself.</summary>
internal static class ReadAnswers
{
    public const byte Rows = 40, Stretch = 41, Tally = 42, Size = 43, Shared = 44, Rest = 45, Kinds = 48, Blocks = 49;

    /// <summary>The same with <see cref="StretchQuestion.Merged"/>, which an earlier version must refuse and not overlook.</summary>
    public const byte MergedStretch = 46, MergedTally = 47;

    /// <summary>A tally of either kind that also says what it has shown, and the check that ends it. Only earlier versions still ask for the others.</summary>
    public const byte Sum = 70, TwinCheck = 71;

    public static byte TopicOf(byte topic, StretchQuestion question) => topic == Stretch && question.Merged is not null ? MergedStretch : topic;

    /// <summary>Empty: the question counts on a calm that the table does not have here, or on an index.</summary>
    public static async Task<ReadOnlyMemory<byte>> AnswerAsync(RoutedTable routed, RoutedQuestion question)
    {
        if (question.Topic is MergedStretch or MergedTally) question = question with { Topic = question.Topic == MergedTally ? Tally : Stretch };
        using var view = routed.Table.Database.OpenView();
        var table = routed.Table.In(view.Catalog) ?? throw OperationError.NotFound("it has dropped the table");
        if (question.Topic == Rows) return RowsByKey.Answer(view, table, question.Body);
        var layout = table.Routing?.Layout ?? routed.Layout;
        if (question.Topic == Shared)
            return SharedRows.Of(view, table, layout, (routed.Self, question.Asker), SharedRows.Range.Read(question.Body), StretchWalk.MostLooked).Write();
        if (question.Topic is Stretch or Tally or Sum && routed.Parted is { } parted) throw parted;
        if (question.Topic is Tally or Sum or Rest && routed.Keeper.IsMoving(table)) return default;
        if (question.Topic == Sum && Twins.AreLikely(routed)) return default;

        // An earlier version does not look for twins.
        if (question.Topic == Tally && Twins.ArrivalsOf(routed) is { IsEmpty: false }) return default;
        if (question.Topic == Rest) return new TalliedStretch(0, default, null).Write();
        var asked = StretchQuestion.Read(question.Body, routed.Table.Database.Engine.Dialect);
        if (!asked.Among.IsEmpty && (layout.Id != question.LayoutId || (question.Topic == Stretch && routed.Keeper.IsMoving(table)))) return default;
        using var merged = asked.Merged is null ? null : await Residency.ReplicaIndexes.OpenAsync(routed.Table, view, table, asked.Walk).ConfigureAwait(false);
        if (asked.Merged is not null && merged is null) return default;
        using var walk = new StretchWalk(view, table, layout, routed.Self, asked, merged);
        return question.Topic switch
        {
            Stretch => walk.Scan().Write(),
            Tally => walk.Tally()?.Write() ?? default,
            Sum => walk.Tally() is { } tally ? new ShownAnswer(routed.Shown, tally.Write()).Write() : default,
            Size => walk.Size(view.Count(table, exact: false)).Write(),
            _ => throw OperationError.Bad(Residency.HolderAnswers.UnknownTopic),
        };
    }
}
