using System.Buffers;
using System.Text.Json;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Time;
using Harper.Core.TransactionLog;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>
/// The real keepers of a spread table in a <see cref="ReplicationWorld"/>. Questions and answers are late or lost, the rule changes on any node, and each node has
/// an opinion of its own about who is away or lost.
/// </summary>
/// <param name="settles">Nodes add counters up, each in its own time.</param>
internal sealed class SimulatedResidency(
    Random random, List<SimulatedNode> nodes, TableName name, Func<SimulatedNode, SimulatedNode, bool> isLinked, int fewestCopies, bool settles)
{
    private readonly List<SimulatedNode> _members = [.. nodes];
    private readonly Dictionary<SimulatedNode, SpreadTable> _tables = [];
    private readonly Dictionary<(SimulatedNode Of, SimulatedNode About), HolderState> _opinions = [];
    private readonly List<(SpreadTable Asker, SimulatedNode Asked, Func<bool> Step, Action Fail)> _calls = [];
    private readonly List<LoggedTransaction> _written = [];
    private long _fetchedByKilled;
    private bool _isHealed;

    public bool Settles => settles;

    public long Fetched => _fetchedByKilled + _tables.Values.Sum(table => table.Status.Fetched);

    public void Logged(SimulatedNode node, IEnumerable<LoggedTransaction> logged) => _written.AddRange(logged.Where(transaction => transaction.Stamp.Origin == node.Self));

    public void Killed(SimulatedNode node)
    {
        if (_tables.Remove(node, out var table)) _calls.RemoveAll(call => call.Asker == table);
        _fetchedByKilled += table?.Status.Fetched ?? 0;
        foreach (var call in _calls.FindAll(call => call.Asked == node))
            if (_calls.Remove(call)) call.Fail();
    }

    public void Heal()
    {
        _isHealed = true;
        foreach (var gone in _members.Except(nodes)) Killed(gone);
    }

    public void Move()
    {
        var node = nodes[random.Next(nodes.Count)];
        switch (random.Next(1000))
        {
            case < 2 when !_isHealed: node.Enqueue(new CommitRequest.Schema([new SchemaEdit.Spread(name, NextRule())]), _ => { }); break;
            case < 8: _opinions[(node, _members[random.Next(_members.Count)])] = random.Next(8) switch { 0 => HolderState.Away, < 3 => HolderState.Lost, _ => HolderState.Present }; break;
            case < 12 when settles && !_isHealed: node.Enqueue(new CommitRequest.Settle(Everywhere()), _ => { }); break;
            case < 50: _ = TableOf(node)?.Keeper.StepAsync(CancellationToken.None); break;
            case < 700 when _calls.Count > 0:
                var call = _calls[random.Next(_calls.Count)];
                var isLost = !_isHealed && random.Next(30) == 0;
                if (isLost) call.Fail();
                if (isLost || call.Step()) _calls.Remove(call);
                break;
        }
    }

    /// <summary>Null: every record is whole on its holders, with the values that were written, and no other node has a value that it could give up.</summary>
    public string? Misplaced()
    {
        if (nodes.Select(node => node.Engine.Catalog.Find(name)?.Residency?.Rule.Json).Distinct().Count() > 1) return "the nodes have different rules";
        foreach (var node in nodes)
        {
            if (TableOf(node) is not { Definition: { } definition } table) continue;
            if (table.Status is not { IsChecking: false, Waiting: 0, Halted: null }) return $"{node.Self} is at {table.Status}";
            using var view = node.OpenView();
            using var rows = view.ScanRows(definition);
            while (rows.MoveNext())
            {
                if (rows.Row is not { Exists: true } row) continue;
                if (table.PlacementOf(definition, rows.Key, row, out var seed) is not { } placement) return $"{node.Self} cannot place {rows.Key}";
                var holds = table.Share().Map.Choose(placement, seed).Includes(node.Self);
                if (holds ? !PartialRow.IsWhole(row.Value) : !settles && !ReferenceEquals(PartialRow.Release(row, definition), row))
                    return $"{node.Self} {(holds ? "lacks" : "keeps")} {rows.Key}";
                if (holds && Text(row) != Text(Expected(rows.Key, row))) return $"{node.Self} has {Text(row)} for {Text(Expected(rows.Key, row))} in {rows.Key}";
            }
        }

        return null;
    }

    private static string Text(Row row)
    {
        var bytes = new ArrayBufferWriter<byte>();
        CanonicalValue.Append(Counter.Visible(row), bytes);
        return Convert.ToHexString(bytes.WrittenSpan);
    }

    /// <summary>The row that all writes give. Of a node that is gone, those count that have arrived.</summary>
    private Row Expected(RecordKey key, Row found)
    {
        Stamp[] arrived = [found.Base, .. found.Patched.Select(each => each.Stamp), .. found.Adds.Select(each => each.Stamp)];
        Row? row = null;
        foreach (var transaction in _written.Where(each => nodes.Exists(node => node.Self == each.Stamp.Origin) || arrived.Contains(each.Stamp)))
            foreach (var logged in transaction.Changes.Where(each => each.Change.Key == key)) row = RowMerge.Apply(row, logged.Change, transaction.Stamp, null).Row;
        Assert.NotNull(row);
        return row;
    }

    /// <summary>The version up to which every node has every change that there will ever be.</summary>
    private double Everywhere() => _written.Select(transaction => transaction.Stamp)
        .Where(stamp => nodes.Exists(node => node.Engine.Positions.Through.GetValueOrDefault(stamp.Origin) < stamp.Version))
        .Select(stamp => stamp.Version).Concat(nodes.Select(node => node.Now)).Min() - 1;

    private ResidencyRule NextRule()
    {
        var (copies, named) = (fewestCopies + random.Next(2), _members[random.Next(_members.Count)].Self);
        return ResidencyRule.Read(JsonElement.Parse(random.Next(4) switch
        {
            0 => $$"""{"copies":{{copies}},"by":"x"}""",
            1 => $$"""{"copies":{{copies}},"by":"y","places":[{"value":1,"shard":1,"copies":{{copies}}}]}""",
            2 => $$"""{"copies":{{copies}},"nodes":["{{named}}"]}""",
            _ => $$"""{"copies":{{copies}}}""",
        }));
    }

    private SpreadTable? TableOf(SimulatedNode node)
    {
        if (_tables.TryGetValue(node, out var known)) return known;
        if (!nodes.Contains(node) || node.Engine.Catalog.Find(name) is not { Residency: not null } definition) return null;
        var holders = new Holders(this, node);
        return _tables[node] = new SpreadTable(node, definition, holders, holders, Placement.Everywhere, () => null);
    }

    private HolderState Opinion(SimulatedNode of, SimulatedNode about) =>
        !nodes.Contains(about) ? HolderState.Lost : _isHealed || of == about ? HolderState.Present : _opinions.GetValueOrDefault((of, about));

    private Task<ReadOnlyMemory<byte>> AskAsync(SimulatedNode asker, SimulatedNode asked, HolderQuestion question)
    {
        var answer = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        Task<ReadOnlyMemory<byte>>? answering = null;
        _calls.Add((_tables[asker], asked, Step, Fail));
        return answer.Task;

        void Fail() => answer.SetException(new OperationError(502, "no answer"));

        bool Step()
        {
            if (TableOf(asked) is not { } table || !(_isHealed || isLinked(asker, asked))) Fail();
            else if (answering is null) answering = HolderAnswers.AnswerAsync(table, HolderQuestion.Read(question.Write()), CancellationToken.None);
            else if (answering.IsCompleted) answer.SetFromTask(answering);
            return answer.Task.IsCompleted;
        }
    }

    private sealed class Holders(SimulatedResidency world, SimulatedNode node) : IHolders, IClock
    {
        public NodeName Self => node.Self;

        /// <summary>Keepers live faster than the world, so that their waits end within a history.</summary>
        public double NowMs => node.Now * 100;

        public bool IsPeer(NodeName node) => node != Self;

        public Sharing SharingOf(SpreadTable table) =>
            new(new HolderMap([.. world._members.Select(member => new HolderNode(member.Self, member.Index % 2, world.Opinion(node, member)))]));

        public Task<ReadOnlyMemory<byte>> AskAsync(NodeName asked, HolderQuestion question, TimeSpan patience, CancellationToken cancellation) =>
            world.AskAsync(node, world._members.Find(member => member.Self == asked)!, question);
    }
}
