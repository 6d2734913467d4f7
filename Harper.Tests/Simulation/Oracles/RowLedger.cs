using System.Globalization;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Transactions;

namespace Harper.Tests.Simulation;

/// <summary>
/// The oracle of an eventually consistent table. It knows the acknowledged writes and the versions that their clients were told, and
/// applies them in that order, without the product's merge.
/// </summary>
internal sealed class RowLedger(TableName table)
{
    private readonly Dictionary<RecordKey, List<Entry>> _entries = [];

    public TableName Table => table;

    public IEnumerable<RecordKey> Keys => _entries.Keys;

    public IEnumerable<Stamp> CertainStamps =>
        _entries.Values.SelectMany(entries => entries).Where(entry => !entry.IsInDoubt).Select(entry => entry.Stamp);

    /// <summary>Queues a transaction at a node's writer, and describes it.</summary>
    /// <param name="isInDoubt">The client knows that a hub may still reject it.</param>
    public string Send(SimulatedNode node, List<ClientWrite> writes, bool isInDoubt = false)
    {
        Enqueue(writes);
        var increments = writes.Where(write => node.WritesCounterRuns && write.Values is [.., ("+c", _)])
            .Select(write => new ClientWrite(write.Key, WriteMode.Update, ("+c", 1))).ToList();
        if (increments is []) return Describe(node, writes);

        // A run leaves out an increment only if it has at least three.
        for (var i = 0; i < 3; i++) Enqueue(increments);
        return $"{Describe(node, writes)}, and then adds 1 three times";

        void Enqueue(List<ClientWrite> transaction)
        {
            var request = new CommitRequest.Local([.. transaction.Select(write => write.To(table))], "client");
            node.Enqueue(request, result => Add(transaction, result as CommitResult.Written, isInDoubt));
        }
    }

    public string Describe(SimulatedMember node, List<ClientWrite> writes) => $"{node} writes {table}: {string.Join(", ", writes)}";

    public void Add(List<ClientWrite> writes, CommitResult.Written? response, bool isInDoubt = false)
    {
        foreach (var write in writes.Where((_, index) => response?.Done[index] == true)) Add(write, response!.Stamp, isInDoubt);
    }

    public void Add(ClientWrite write, Stamp stamp, bool isInDoubt = false)
    {
        if (!_entries.TryGetValue(write.Key, out var entries)) _entries[write.Key] = entries = [];
        entries.Insert(entries.FindLastIndex(entry => entry.Stamp <= stamp) + 1, new Entry(write, stamp) { IsInDoubt = isInDoubt });
    }

    /// <summary>All replicas have the writes so far, so no single fault excuses their loss.</summary>
    public void MarkReplicated()
    {
        foreach (var entry in _entries.Values.SelectMany(entries => entries)) entry.IsReplicated = true;
    }

    public void Doubt(Func<TableName, Stamp, bool> isAtRisk)
    {
        foreach (var entry in _entries.Values.SelectMany(entries => entries))
            entry.IsInDoubt |= !entry.IsReplicated && isAtRisk(table, entry.Stamp);
    }

    /// <param name="isAtRisk">Takes a write of the key, and whether all replicas had it.</param>
    public void Doubt(RecordKey key, Func<ClientWrite, bool, bool> isAtRisk)
    {
        foreach (var entry in EntriesOf(key)) entry.IsInDoubt |= isAtRisk(entry.Write, entry.IsReplicated);
    }

    /// <summary>An old version of the row may be back. The writes between it and the delete were purged with the tombstone.</summary>
    public void DoubtUpToLastReplacement(RecordKey key)
    {
        var entries = EntriesOf(key);
        foreach (var entry in entries.Take(entries.FindLastIndex(each => each.Write.Replaces) + 1)) entry.IsInDoubt = true;
    }

    /// <summary>The last put or delete that a node has acknowledged; default: none.</summary>
    public (Stamp Stamp, bool IsDelete) LastReplacedBy(NodeName node, RecordKey key) =>
        EntriesOf(key).FindLast(entry => entry is { IsInDoubt: false, Write.Replaces: true } && entry.Stamp.Origin == node) is { } last
            ? (last.Stamp, last.Write.Mode == WriteMode.Delete) : default;

    public string? FindDifference(SimulatedNode node)
    {
        var rows = RowText.Scan(node, table);
        if (node.Engine.Counts.Rows.GetValueOrDefault(table) != rows.Count) return $"The row count of {table} is wrong\n{node}";
        foreach (var key in Keys)
            if (FindDifference(node, key, rows.Remove(ReplicationTrace.Text(key), out var row) ? row : "") is { } wrong) return wrong;
        return rows.Count == 0 ? null : $"{table} has a row that was never acknowledged\n{node} has {RowText.Join(rows)}";
    }

    /// <param name="isPromised">Whether a write must count, given its stamp and whether all replicas had it. By default, every write must.</param>
    public string? FindDifference(SimulatedMember node, RecordKey key, string row, Func<Stamp, bool, bool>? isPromised = null)
    {
        var entries = EntriesOf(key);
        if (isPromised is not null)
            entries = entries.ConvertAll(entry => isPromised(entry.Stamp, entry.IsReplicated) ? entry : entry with { IsInDoubt = true });
        var written = entries.SelectMany(entry => entry.Write.Values).Select(value => value.Name.TrimStart('+'));
        foreach (var name in written.Union(row.Split(' ').Select(pair => pair.Split('=')[0])))
        {
            var found = RowText.ValueOf(row, name);
            var allowed = AllowedValues(entries, name);
            if (allowed.Contains(found is null ? null : int.Parse(found, CultureInfo.InvariantCulture))) continue;
            var rule = found is null ? "An acknowledged value is lost"
                : allowed.SetEquals([null]) ? "A deleted value is back"
                : "A value is wrong";
            return $"{rule} in {table}\n{node} has ({row}), but {name} must be in [{string.Join(',', allowed)}] after {StoryOf(key)}";
        }

        return null;
    }

    /// <summary>Whether a node may have copied a run of increments that began before another node's assignment, and ended after it.</summary>
    public bool MayAwaitSplit(SimulatedNode node, RecordKey key)
    {
        var entries = EntriesOf(key);
        var copied = node.Engine.Positions.Floor;
        return entries.Where(entry => entry.Write.Replaces || entry.Write.Values.Any(value => value.Name == "c")).Any(assignment =>
            entries.Where(IsCopiedIncrement).GroupBy(entry => entry.Stamp.Origin)
                .Any(run => run.Key != assignment.Stamp.Origin && run.First().Stamp < assignment.Stamp && run.Last().Stamp > assignment.Stamp));

        bool IsCopiedIncrement(Entry entry) =>
            entry.Write.Values is [.., ("+c", _)] && entry.Stamp.Version <= copied.GetValueOrDefault(entry.Stamp.Origin);
    }

    public bool HasDoubts(RecordKey key) => EntriesOf(key).Exists(entry => entry.IsInDoubt);

    public string StoryOf(RecordKey key) => string.Join(", ", EntriesOf(key).TakeLast(12)
        .Select(entry => $"{entry.Write} {ReplicationTrace.Text(entry.Stamp)}{(entry.IsInDoubt ? " (in doubt)" : "")}"));

    /// <summary>A write in doubt may or may not count. Without one, a single value is allowed.</summary>
    private static HashSet<int?> AllowedValues(List<Entry> entries, string name)
    {
        HashSet<int?> allowed = [null];
        foreach (var entry in entries.Skip(entries.FindLastIndex(each => each is { IsInDoubt: false, Write.Replaces: true })))
        {
            var after = allowed.Select(value => Apply(entry.Write, name, value)).ToList();
            if (!entry.IsInDoubt) allowed.Clear();
            allowed.UnionWith(after);
        }

        return allowed;
    }

    private static int? Apply(ClientWrite write, string name, int? before)
    {
        foreach (var (written, value) in write.Values)
        {
            if (written == name) return value;
            if (written.TrimStart('+') == name) return (before ?? 0) + value;
        }

        return write.Replaces ? null : before;
    }

    private List<Entry> EntriesOf(RecordKey key) => _entries.GetValueOrDefault(key) ?? [];

    private sealed record Entry(ClientWrite Write, Stamp Stamp)
    {
        public bool IsInDoubt { get; set; }

        public bool IsReplicated { get; set; }
    }
}
