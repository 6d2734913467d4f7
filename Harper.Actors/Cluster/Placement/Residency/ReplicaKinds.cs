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

        // The other replicas speak for a node that has just fallen silent, but not for one of an earlier version, which the search will ask.
        var areEnough = answers.Count == asked.Length || (!Array.Exists(asked, each => each.Failure == HolderAnswers.UnknownTopic)
            && Completeness.OfTable([.. answers.Select(answer => answer.Header)], areAll: false));
        return Worst(areEnough ? answers.ConvertAll(answer => answer.Body.ToArray()) : [], checks.Count);
    }

    /// <summary>For a table that is not routed. No node of ours has the values of a referral.</summary>
    public static async Task<KindVerdict[]> AskAsync(SpreadTable table, List<KindCheck> checks, CancellationToken cancellation)
    {
        if (table.Status.HasReferrals) return Worst([], checks.Count);
        var question = table.Question(HolderTopic.Kinds) with { Body = KindCheck.Write(checks) };
        var nodes = table.Share().Map.Nodes.Where(node => node.State == HolderState.Present).Select(node => node.Name).Union([table.Self]);
        var asked = await Task.WhenAll(nodes.Select(node => table.AskAsync(node, question, body => body.ToArray(), RowBorrowing.Patience, cancellation)))
            .ConfigureAwait(false);
        return Worst([.. asked.Select(each => each.Answer ?? [])], checks.Count);
    }

    public static ReadOnlyMemory<byte> Answer(SpreadTable table, ReadOnlyMemory<byte> question)
    {
        using var view = table.Database.OpenView();
        var store = (table.In(view.Catalog) is { } stored ? view.StoreOf(stored) : null) ?? throw OperationError.NotFound("it has dropped the table");
        return Array.ConvertAll(KindCheck.Step(store, KindCheck.Read(question.Span)), verdict => (byte)verdict);
    }

    /// <summary>Each question gets a new snapshot, so one that came too early is asked again.</summary>
    private static KindVerdict[] Worst(List<byte[]> answers, int checks) =>
    [
        .. Enumerable.Range(0, checks).Select(place =>
            answers.Count == 0 || answers.Exists(answer => answer.Length != checks || answer[place] == (byte)KindVerdict.Doubted) ? KindVerdict.Doubted
            : answers.TrueForAll(answer => answer[place] == (byte)KindVerdict.Fits) ? KindVerdict.Fits : KindVerdict.Unfinished),
    ];
}
