using System.Collections.Immutable;
using System.Globalization;
using Harper.Actors.Agreement;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>The tables after one transaction, if that commits.</summary>
internal sealed class ModelState(int id, ModelState? parent, ImmutableSortedDictionary<string, ModelTable> tables)
{
    public int Id => id;

    public ModelState? Parent => parent;

    public int Depth { get; } = parent is null ? 0 : parent.Depth + 1;

    public ImmutableSortedDictionary<string, ModelTable> Tables => tables;

    /// <summary>Its client was told that it failed, or it must fail.</summary>
    public bool IsAborted { get; set; }
}

/// <summary>
/// The oracle of the strongly consistent tables. Each transaction writes its ID to one row, on condition that the row is as the client read it.
/// So any read names the transaction whose result it must show, and all committed transactions must form one chain.
/// </summary>
internal sealed class SchemaOracle(SimulatedCluster cluster)
{
    /// <summary>Edges have a row filter on this table, so it is never renamed.</summary>
    public const string Filtered = "f";

    public static readonly string[] Names = ["a", "m", "z", Filtered];

    private const string Progress = "progress";

    private readonly List<ModelState> _states = [new(0, null, ImmutableSortedDictionary<string, ModelTable>.Empty)];

    /// <summary>The newest transaction that was acknowledged or read.</summary>
    public ModelState Latest { get => field ?? _states[0]; private set; }

    public int InFlight { get; private set; }

    /// <summary>What the node shows. Null if it refuses reads.</summary>
    public ModelState? StateOn(SimulatedNode node)
    {
        var table = node.Engine.Catalog.Find(new(Progress));
        if (!node.Replica.Allows(ReplicaUse.ReadCurrent) || (table is not null && !node.Replica.Allows(ReplicaUse.Read, table))) return null;
        var id = RowText.ValueOf(RowText.Of(RowText.Stored(node, new(Progress), KeyCodec.FromText("last"))), "n");
        return Observe(_states[int.Parse(id ?? "0", CultureInfo.InvariantCulture)]);
    }

    /// <summary>Sends a transaction that builds on what the node shows.</summary>
    /// <param name="tables">Null if it must fail.</param>
    /// <param name="mayConflict">It may be rejected although no other transaction came first.</param>
    public async Task<bool> CommitAsync(
        SimulatedNode node, ImmutableSortedDictionary<string, ModelTable>? tables, IEnumerable<LocalWrite> writes, bool mayConflict = false,
        LockHolder? holder = null)
    {
        if (StateOn(node) is not { } parent) return false;
        var state = new ModelState(_states.Count, parent, tables ?? parent.Tables) { IsAborted = tables is null };
        _states.Add(state);
        var tag = parent.Id == 0 ? null : RecordTag.Of(Mark(parent).Value, ["n"]);
        var creation = parent.Id == 0 ? Declaring.Changing(node.Engine.Catalog, schema => schema.With(Declaring.Table(Progress, "n"))).Writes : [];

        InFlight++;
        var result = await new SimulatedLeaderClient(cluster, node)
            .CommitAsync([.. creation, .. writes, Mark(state) with { Condition = WriteCondition.AsRead(tag, ["n"]) }], holder, LockStep.Write);
        InFlight--;
        if (result is CommitResult.Written) Observe(state);
        if (result is not CommitResult.Rejected rejected) return result is not null;

        state.IsAborted = true;
        if (AncestorAt(Latest, state.Depth) == state) Observe(state);
        var hasRival = _states.Exists(other => other.Parent == parent && !other.IsAborted);
        if (!hasRival && !mayConflict && rejected is { Reason: not CommitRejection.Stopping, BlockedBy: null })
            Assert.Fail($"A valid transaction is rejected\n{rejected.Message}");
        return false;
    }

    /// <param name="isAtRest">An edge must have the rows of its current filter, and not those of an earlier one.</param>
    public string? FindDifference(SimulatedNode node, ModelState state, bool isAtRest)
    {
        using var view = node.OpenView();
        foreach (var name in Names)
        {
            var (table, wanted) = (view.Catalog.Find(new(name)), state.Tables.GetValueOrDefault(name));
            if (table is not null && !node.Replica.Allows(ReplicaUse.Read, table)) continue;
            var columns = table is null ? "no table" : ColumnsOf(table.Declaration);
            if (columns != (wanted is null ? "no table" : ColumnsOf(wanted.Declaration))) return Describe($"has the columns [{columns}]");
            if (wanted is null) continue;

            var (found, rows) = (RowText.Scan(view, new(name)), wanted.Texts());
            var differences = name == Filtered && node.Role == NodeRole.Edge
                ? cluster.Get<EdgeWorkload>().FiltersOf(node).TakeLast(isAtRest ? 1 : int.MaxValue)
                    .Select(stores => RowText.Difference(found, rows.Where(row => EdgeWorkload.Matches(row.Value, stores)).ToDictionary())).ToList()
                : [RowText.Difference(found, rows)];
            if (!differences.Contains(null)) return Describe(differences[^1]!);

            string Describe(string difference) => $"{name} after transaction {state.Id} {difference}\non {ReplicationTrace.Text(node)}";
        }

        return null;
    }

    private static string ColumnsOf(TableDeclaration? table) => string.Join(',', table?.Columns.Select(column => column.Name) ?? []);

    private static LocalWrite Mark(ModelState state) => Declaring.Put(Progress, "last", ("n", state.Id));

    private static ModelState AncestorAt(ModelState state, int depth) => state.Depth <= depth ? state : AncestorAt(state.Parent!, depth);

    private ModelState Observe(ModelState state)
    {
        if (state.IsAborted) Assert.Fail($"A transaction that failed, or had to, has taken effect\n{state.Id}");
        if (AncestorAt(Latest, state.Depth) != AncestorAt(state, Latest.Depth))
            Assert.Fail($"Two conflicting transactions have committed\n{state.Id} and {Latest.Id}");
        if (state.Depth > Latest.Depth) Latest = state;
        return state;
    }
}
