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
        var writers = table.Holders.WritersOf(table).Where(writer => !table.Routed.Members.Contains(writer.Name));
        var bytes = new ArrayBufferWriter<byte>();
        RoutingBytes.Write(new StoredWriter(bytes), writers.ToImmutableDictionary(writer => writer.Name, writer => IsHeard(writer) ? 1d : 0));
        return bytes.WrittenMemory;

        bool IsHeard(MemberPresence writer) => writer.InStep || (writer is { AwaySinceMs: null, IsPaused: false } && !through.ContainsKey(writer.Name));
    }

    /// <summary>What is settled has been on every node.</summary>
    public bool Passes(RowPage page) => LastSumOf(page) <= Math.Max(table.Database.Engine.Positions.SettledTo, _heard.Values.DefaultIfEmpty().Min());

    /// <summary>Whether all that any node has written so far is in the rows of the members.</summary>
    public static async Task<bool> HearsAllAsync(RoutedTable routed, CancellationToken cancellation) =>
        routed.Members.All(routed.IsPresent) && await AskAsync(routed, cancellation).ConfigureAwait(false) is (var writers, null)
        && !writers.ContainsValue(false);

    public async Task ListenAsync()
    {
        var now = table.Now;
        var (writers, silent) = await AskAsync(table.Routed, default).ConfigureAwait(false);
        _heard = silent is { } member ? throw Lacking(member)
            : writers.ToDictionary(writer => writer.Key, writer => writer.Value ? now : _heard.GetValueOrDefault(writer.Key));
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

    /// <returns>For each node that writes, whether some member has heard it; and the first member that has not answered.</returns>
    private static async Task<(Dictionary<NodeName, bool> Writers, NodeName? Silent)> AskAsync(RoutedTable routed, CancellationToken cancellation)
    {
        var (members, writers) = (routed.Members, new Dictionary<NodeName, bool>());
        var answers = await Task.WhenAll(members.Select(node => routed.AskAsync(node, Topic, default, RoutedReads.LongPatience, cancellation)))
            .ConfigureAwait(false);
        foreach (var (member, (answer, _)) in members.Zip(answers))
        {
            if (answer is null || !routed.IsPresent(member)) return (writers, member);
            var from = new StoredReader(answer.Body);
            foreach (var (writer, isHeard) in RoutingBytes.ReadVector(ref from).SetItem(member, 1))
                writers[writer] = isHeard > 0 || writers.GetValueOrDefault(writer);
        }

        return (writers, null);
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
