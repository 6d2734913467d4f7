using System.Buffers;
using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>The questions between attached nodes and their hubs. One of them wraps a question for a node that the asker does not reach itself.</summary>
internal static class HubQuestions
{
    public const byte Centre = 1, Links = 2, Relayed = 3, Keys = 4;

    public const string NotPassedOn = "passes no such question on";

    /// <summary>Nodes that know other links may pass a question in a circle.</summary>
    private const int MostHops = 16, LongestPatienceMs = 600_000;

    public static HolderQuestion Of(SpreadTable table, byte topic, ReadOnlyMemory<byte> body) =>
        table.Question(HolderTopic.Attached) with { Body = (byte[])[topic, .. body.Span] };

    /// <summary>Asks another node, directly if the two have a link.</summary>
    /// <exception cref="OperationError">It did not answer in time, or refused.</exception>
    public static Task<ReadOnlyMemory<byte>> AskAsync(
        SpreadTable table, NodeName node, HolderQuestion question, TimeSpan patience, CancellationToken cancellation, int hops = 0) =>
        table.Roles?.Via(node) is [_, ..] hubs
            ? AskThroughAsync(table, table.Attachment.InOrder(hubs), Wrap(table, node, question, patience, hops), patience, cancellation)
            : table.Holders.AskAsync(node, question, patience, cancellation);

    /// <param name="mayRead">The link lets the peer have every row of the table.</param>
    public static async Task<ReadOnlyMemory<byte>> AnswerAsync(
        SpreadTable table, NodeName peer, bool mayRead, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        if (body.Span is [Centre, ..]) return table.Attachment.Answer(peer, body[1..]);
        if (body.Span is [Links, ..]) return table.Links.Answer();
        if (body.Span is [Keys, ..]) return KeysFor(peer, table, body[1..]);
        if (body.Span is not [Relayed, ..]) throw OperationError.Bad(HolderAnswers.UnknownTopic);
        var (node, hops, patienceMs, bytes) = Unwrap(body);
        var question = HolderQuestion.Read(bytes);

        // The next node judges the question by its link with this one, so this one must judge the asker's.
        var isAllowed = mayRead && !table.Holders.Keeps(table, peer) && (question.Database, question.Table) == (table.Database.Name, table.Name)
            && question.Topic is HolderTopic.Routed or HolderTopic.Reports or HolderTopic.Rows or HolderTopic.Watched;
        if (!isAllowed) throw new OperationError(403, $"{table.Self} {NotPassedOn} for {peer}");
        if (hops >= MostHops) throw new OperationError(502, $"it is more than {MostHops} links away");
        var patience = TimeSpan.FromMilliseconds(Math.Min(patienceMs, LongestPatienceMs));
        return await AskAsync(table, node, question, patience, cancellation, hops + 1).ConfigureAwait(false);
    }

    /// <summary>The question that this one wraps, or this one.</summary>
    public static ReadOnlyMemory<byte> Innermost(ReadOnlyMemory<byte> question) =>
        question.Span is [(byte)HolderTopic.Attached, ..] && HolderQuestion.Read(question).Body is { Span: [Relayed, ..] } body
            ? Unwrap(body).Question : question;

    private static ReadOnlyMemory<byte> KeysFor(NodeName hub, SpreadTable table, ReadOnlyMemory<byte> after)
    {
        using var view = table.Database.OpenView();
        var filter = table.Database.Engine.Positions.RowFilters.GetValueOrDefault(hub);
        return filter?.Edge == table.Self && filter.Down.ContainsKey(table.Name) && table.In(view.Catalog) is { } definition
            ? EdgeKeys.Page(view, definition, filter, after)
            : throw new OperationError(403, $"it gets no rows of the table from {hub}");
    }

    /// <summary>The next hub is tried only if the one before has failed at once, so that the asker's deadline holds.</summary>
    private static async Task<ReadOnlyMemory<byte>> AskThroughAsync(
        SpreadTable table, ImmutableArray<NodeName> hubs, HolderQuestion question, TimeSpan patience, CancellationToken cancellation)
    {
        for (var (next, began, failures) = (0, table.Now, new List<string>()); ; next++)
        {
            try
            {
                return await table.Holders.AskAsync(hubs[next], question, patience, cancellation).ConfigureAwait(false);
            }
            catch (OperationError failure)
            {
                failures.Add($"through {hubs[next]}: {failure.Message}");
                if (next == hubs.Length - 1 || table.Now - began > patience.TotalMilliseconds / 4) throw new OperationError(502, string.Join("; ", failures));
            }
        }
    }

    /// <summary>The hub waits less long than the asker, so that a silent replica is not taken for a silent hub.</summary>
    private static HolderQuestion Wrap(SpreadTable table, NodeName node, HolderQuestion question, TimeSpan patience, int hops)
    {
        var bytes = new ArrayBufferWriter<byte>(question.Body.Length + 256);
        var to = new StoredWriter(bytes);
        to.Byte(Relayed);
        to.Text(node.Value);
        to.Number(hops);
        to.Number((int)(patience.TotalMilliseconds * 0.95));
        to.Bytes(question.Write().Span);
        return table.Question(HolderTopic.Attached) with { Body = bytes.WrittenMemory };
    }

    private static (NodeName Node, int Hops, int PatienceMs, ReadOnlyMemory<byte> Question) Unwrap(ReadOnlyMemory<byte> body)
    {
        var from = new StoredReader(body[1..]);
        return (new NodeName(from.Text()), from.Number(), from.Number(), from.Rest());
    }
}
