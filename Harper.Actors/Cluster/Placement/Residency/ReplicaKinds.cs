using Harper.Actors.Routing;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Routing;

namespace Harper.Actors.Residency;

/// <summary>Lets every node that a search may ask judge its own rows by a <see cref="KindCheck"/>. The worst verdict counts.</summary>
internal static class ReplicaKinds
{
    public static async Task<KindVerdict[]> AskAsync(RoutedReader reader, List<KindCheck> checks, CancellationToken cancellation)
    {
        var (routed, question) = (reader.Routed, KindCheck.Write(checks));
        var asked = await Task.WhenAll(routed.Members.Where(routed.IsPresent).Select(node =>
            routed.AskAsync(node, ReadAnswers.Kinds, question, RowBorrowing.Patience, cancellation, reader.WithOwnWrites(node)))).ConfigureAwait(false);
        var answers = asked.Select(each => each.Answer).OfType<RoutedAnswer>().Where(answer => answer.Header.HasReached).ToList();

        // A search also asks nodes of an earlier version, and in the end those that seem to be away, unless it names its place.
        var hasEarlier = Array.Exists(asked, each => each.Failure == HolderAnswers.UnknownTopic);
        var verdicts = Worst(hasEarlier ? [] : answers.ConvertAll(answer => answer.Body.ToArray()), checks);
        if (answers.Count == routed.Members.Length || Completeness.OfTable([.. answers.Select(answer => answer.Header)], areAll: false)) return verdicts;
        return [.. checks.Select((check, place) => check.Attribute == reader.Table.Residency!.Rule.By ? verdicts[place] : KindVerdict.Doubted)];
    }

    /// <summary>For a table that is not routed. No node of ours has the values of a referral.</summary>
    public static async Task<KindVerdict[]> AskAsync(SpreadTable table, List<KindCheck> checks, CancellationToken cancellation)
    {
        var all = table.Share().Map.Nodes;
        var present = all.Where(node => node.State == HolderState.Present).ToList();
        var areEnough = present.Count == all.Length || table.Coverage?.IsMetBy(present.Select(node => (node.Name, node.Life))) == true;
        if (!areEnough || table.Status.HasReferrals) return Worst([], checks);
        var question = table.Question(HolderTopic.Kinds) with { Body = KindCheck.Write(checks) };
        var asked = await Task.WhenAll(present.Select(node => node.Name).Union([table.Self])
            .Select(node => table.AskAsync(node, question, body => body.ToArray(), RowBorrowing.Patience, cancellation))).ConfigureAwait(false);
        return Worst([.. asked.Select(each => each.Answer ?? [])], checks);
    }

    public static ReadOnlyMemory<byte> Answer(SpreadTable table, ReadOnlyMemory<byte> question)
    {
        using var view = table.Database.OpenView();
        var store = (table.In(view.Catalog) is { } stored ? view.StoreOf(stored) : null) ?? throw OperationError.NotFound("it has dropped the table");
        return Array.ConvertAll(KindCheck.Step(store, KindCheck.Read(question.Span)), verdict => (byte)verdict);
    }

    /// <summary>Each question gets a new snapshot, so one that came too early is asked again.</summary>
    private static KindVerdict[] Worst(List<byte[]> answers, List<KindCheck> checks) =>
    [
        .. checks.Select((_, place) =>
            answers.Count == 0 || answers.Exists(answer => answer.Length != checks.Count || answer[place] == (byte)KindVerdict.Doubted) ? KindVerdict.Doubted
            : answers.TrueForAll(answer => answer[place] == (byte)KindVerdict.Fits) ? KindVerdict.Fits : KindVerdict.Unfinished),
    ];
}
