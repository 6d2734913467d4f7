using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Residency;
using Harper.Core.Sql.Sharing;
using Harper.Core.Values;

namespace Harper.Actors.Routing;

/// <summary>Asks the holders of routed tables to join and group their shares (ADR 38). That works only while all these tables are calm.</summary>
/// <param name="shares">For each table of the join; null: every node has it.</param>
internal sealed class RoutedJoins(RoutedShares?[] shares, CancellationToken cancellation)
{
    /// <summary>A holder gives up before its asker does, so that a long join is not taken for a silent node.</summary>
    private static readonly TimeSpan Patience = OwnShares.Patience + RowBorrowing.Patience;

    /// <summary>Null: some table is not calm, or has another layout than the plan was made for.</summary>
    public static Joiners? Of(JoinedPart part, RoutedShares?[] shares, CancellationToken cancellation) =>
        part.Tables.Zip(shares).All(each => each.First.Layout == (each.Second?.Layout.Id ?? 0)) ? new RoutedJoins(shares, cancellation).AskAsync : null;

    private async Task<bool> AskAsync(JoinedPart part, PartialGroups groups)
    {
        var (leader, routed) = (shares[part.Leader]!, shares.OfType<RoutedShares>().ToList());
        if (routed.Exists(share => leader.Nodes.Exists(share.Reader.Routed.Reunion.Awaits))) return false;
        part = part with { Among = RoutedReader.Among(leader.Layout, leader.Nodes) };
        var answers = await Task.WhenAll(leader.Nodes.Select(node => AskAsync(node, leader.Reader.Routed.Table, part))).ConfigureAwait(false);
        if (Array.Exists(answers, answer => answer.IsEmpty)) return false;
        if ((await Task.WhenAll(routed.Select(share => share.HaveNoTwinsAsync())).ConfigureAwait(false)).Contains(false)) return false;
        try
        {
            Array.ForEach(answers, answer => groups.Merge(leader.Reader.BodyOf(answer)));
            return true;
        }
        catch (Exception malformed) when (malformed is InvalidDataException or ValueFormatException)
        {
            // The reading of the tables asks the node again, and says what is wrong with it.
            return false;
        }
    }

    /// <summary>Empty: the node cannot answer, as one of an earlier version does not.</summary>
    private async Task<ReadOnlyMemory<byte>> AskAsync(NodeName node, SpreadTable table, JoinedPart part)
    {
        if (part.IsTyped && !table.Holders.EvaluatesTyped(node)) return default;
        part = part with
        {
            Tables = [.. part.Tables.Zip(shares, (each, share) => each with { AtLeast = share?.Reader.WithOwnWrites(node) ?? each.AtLeast })],
        };
        if (node == table.Self) return await OwnShares.AnswerAsync(table, node, part, cancellation).ConfigureAwait(false);
        var question = table.Question(HolderTopic.Joined) with { Body = part.Write() };
        var (answer, _) = await SpreadTable.TryAsync(() => table.SendAsync(node, question, Patience, cancellation), static bytes => bytes.ToArray())
            .ConfigureAwait(false);
        return answer;
    }
}
