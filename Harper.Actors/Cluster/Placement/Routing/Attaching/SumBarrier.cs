using System.Buffers;
using System.Collections.Immutable;
using Harper.Actors.Node;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>
/// An original or an earlier version gets a summed counter as one value, and drops any older addition that comes later. So a page with sums goes only when
/// every node that may have made such an addition has been heard. One copy uses it.
/// </summary>
/// <param name="vector">That of the copy.</param>
internal sealed class SumBarrier(SpreadTable table, NodeName receiver, ImmutableDictionary<NodeName, double> vector)
{
    public const byte Topic = 55;

    /// <summary>For each node that writes: a time up to which its writes are in the rows of the members.</summary>
    private Dictionary<NodeName, double> _heard = [];

    public SpreadTable Table => table;

    /// <summary>A member names the attached nodes whose writes it takes, each with 1 if none is on its way. A newcomer has written nothing.</summary>
    public static ReadOnlyMemory<byte> Answer(SpreadTable table)
    {
        var through = table.Database.Engine.Positions.Through;
        var writers = (table.Tables?.WritersOf(table) ?? []).Where(writer => !table.Routed.Members.Contains(writer.Name));
        var bytes = new ArrayBufferWriter<byte>();
        RoutingBytes.Write(new StoredWriter(bytes), writers.ToImmutableDictionary(writer => writer.Name, writer => IsHeard(writer) ? 1d : 0));
        return bytes.WrittenMemory;

        bool IsHeard(MemberPresence writer) => writer.InStep || (writer is { AwaySinceMs: null, IsPaused: false } && !through.ContainsKey(writer.Name));
    }

    /// <summary>What is settled has been on every node.</summary>
    public bool Passes(RowPage page) => LastSumOf(page) <= Math.Max(table.Database.Engine.Positions.SettledTo, _heard.Values.DefaultIfEmpty().Min());

    public async Task ListenAsync()
    {
        var (routed, members, now, heard) = (table.Routed, table.Routed.Members, table.Now, new Dictionary<NodeName, double>());
        var answers = await Task.WhenAll(members.Select(node => routed.AskAsync(node, Topic, default, RoutedReads.LongPatience, default)))
            .ConfigureAwait(false);
        foreach (var (member, (answer, _)) in members.Zip(answers))
        {
            var from = new StoredReader(routed.IsPresent(member) && answer is not null ? answer.Body : throw Lacking(member));
            foreach (var (writer, isHeard) in RoutingBytes.ReadVector(ref from).SetItem(member, 1))
                heard[writer] = Math.Max(heard.GetValueOrDefault(writer), isHeard > 0 ? now : _heard.GetValueOrDefault(writer));
        }

        _heard = heard;
    }

    /// <summary>A node of ours sends nothing while it takes a copy, so it is asked for its own additions.</summary>
    /// <param name="page">Read after <see cref="ListenAsync"/>.</param>
    /// <exception cref="OperationError">502: a node has not been heard.</exception>
    public async Task<RowPage> CompleteAsync(RowPage page)
    {
        var (lastSum, rows) = (LastSumOf(page), page.Rows.ToBuilder());
        foreach (var writer in _heard.Where(each => each.Value < lastSum).Select(each => each.Key))
        {
            // A receiver that knows no spread tables cannot be asked, and would wait for itself.
            var (level, isOriginal) = (table.Tables!.Peers.LevelOf(writer, table), table.Tables.Peers.IsOriginal(writer, table));
            if (writer == receiver && level == PeerLevel.Nothing && !isOriginal) continue;
            if (level is PeerLevel.Nothing or PeerLevel.Attaching) throw Lacking(writer);
            foreach (var at in Enumerable.Range(0, rows.Count).Where(at => SummedRows.HasSums(rows[at].Row)))
                rows[at] = (rows[at].Key, SummedRows.With(rows[at].Row, await AdditionsOfAsync(writer, rows[at].Key).ConfigureAwait(false)));
        }

        return page with { Rows = rows.DrainToImmutable() };
    }

    private static double LastSumOf(RowPage page) =>
        page.Rows.SelectMany(each => each.Row.Adds).Where(add => add.IsSum).Select(add => add.Stamp.Version).DefaultIfEmpty().Max();

    private static OperationError Lacking(NodeName node) => new(502, $"a copy of its counters needs the last additions of {node}");

    private async Task<IEnumerable<CounterAdd>> AdditionsOfAsync(NodeName writer, RecordKey key)
    {
        var question = table.Question(HolderTopic.Rows) with { Keys = [key] };
        var (lent, _) = await table.AskAsync(writer, question, bytes => HolderAnswer.ReadRows(bytes, question), RoutedReads.LongPatience, default)
            .ConfigureAwait(false);
        return (lent ?? throw Lacking(writer)).SelectMany(each => each.Row?.OpenAdds ?? [])
            .Where(add => add.Stamp.Origin == writer && add.Stamp.Version > vector.GetValueOrDefault(writer));
    }
}
