using Harper.Core.Search;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>Lets the holders join and group where the rows lie, so that only groups travel (ADR 38).</summary>
internal sealed record ReplicaJoin(BoundTable[] Tables, JoinedPart Part, SqlRun Run)
{
    /// <summary>Fewer joined rows are sent at less cost than each holder has for its own plan.</summary>
    private const int LeastRows = 2048;

    /// <summary>So many joined rows must come on each group, and on each record that all holders read.</summary>
    private const int RowsOfGroup = 8, RowsOfCopy = 2;

    private const int MostPartners = 4;

    /// <summary>The <see cref="JoinedPart.Leader"/>. Null: the rows are better sent, or the holders lack some.</summary>
    /// <param name="rows">How many the joins are expected to give.</param>
    public static int? LeaderOf(BoundSelect select, JoinConditions conditions, double rows, SqlRun run)
    {
        var tables = select.Binder.Tables;
        if (select is not { IsGrouped: true, UsesOuter: false, AfterJoins: null, Joins: [], Sieves: [] } || conditions.Rest.Count > 0) return null;
        if (Array.Exists(tables, table => table.Source.Uncommitted is not null)) return null;
        if (!Array.TrueForAll(tables, IsOnHolders) || AlikeTables.Leader(tables, conditions) is not { } leader) return null;
        if (!select.Shown.SelectMany(value => value.Parts()).OfType<Call>().Where(Aggregates.Is).All(PartialGroups.CanMerge)) return null;
        var groups = select.Keys.SelectMany(key => key.Parts()).OfType<Field>().DistinctBy(field => field.Slot).GroupBy(field => tables[field.Table])
            .Aggregate(1d, (product, fields) => product * ValuesOf(fields.Key, fields));
        var copied = tables.Where(table => !table.Definition.IsRouted).Sum(run.Sizes.Records);
        var routed = tables.Where(table => table.Definition.IsRouted).Select(run.Sizes.Records).ToList();

        // Where each record has many partners, its holders save more by grouping before the join (HoldersWork).
        var spared = routed is [var only] && rows > MostPartners * only ? 0 : Math.Min(rows, routed.Sum());
        var pays = Threshold.RowsForKeyFilters.IsReached(spared, Math.Max(LeastRows, Math.Max(RowsOfGroup * groups, RowsOfCopy * copied)));
        return pays && Threshold.JoinsPassedOver.Detours(1) == 0 ? leader : null;

        bool IsOnHolders(BoundTable table) => table is { Rows: null, Definition: { IsRouted: true } or { Residency: null } }
            && table.Source.Database == tables[0].Source.Database && table.Slots.Keys.All(name => table.Definition.Derived.Find(name) is null)
            && RuledView.RuleOf(run.Host.Scope.View(table.Source.Database), table.Definition) is null;

        double ValuesOf(BoundTable table, IEnumerable<Field> fields) => Math.Min(run.Sizes.Records(table),
            fields.Aggregate(1d, (product, field) => product * (run.Sizes.Values(table, field) is > 0 and var values ? values : rows)));
    }

    /// <summary>Null: some expression cannot travel.</summary>
    public static ReplicaJoin? Of(BoundSelect select, int leader, GroupPlan groups, SqlRun run)
    {
        // Only the plan has the aggregates that went with a sub-select into a step of its own.
        if (!Array.TrueForAll(groups.Aggregates, each => PartialGroups.CanMerge(each.Call!))) return null;
        var tables = Array.ConvertAll(select.Binder.Tables, Copy);
        var reading = new StatementPart(
            [.. tables.SelectMany(table => table.Slots).Select(slot => (slot.Key, slot.Value))], null, run.Host.Now.ToUnixTimeMilliseconds())
        { Session = StatementPart.SessionFor(tables[leader], run) };
        var joined = Array.ConvertAll(tables, table => (reading with { Filter = table.On }).Written() is not { } on ? null
            : new JoinedTable(table.Source.Table, table.Source.Join, [.. table.Slots.Values], on)
            {
                Layout = table.Definition.IsRouted ? table.Definition.Routing!.Layout.Id : 0,
            });
        var whole = reading with { Filter = select.Where, Keys = [.. select.Keys], Aggregates = [.. groups.Aggregates.Select(each => each.Call!)] };
        return run.AsksSubtracted || Array.IndexOf(joined, null) >= 0 || whole.Written() is not { } statement ? null
            : new ReplicaJoin(tables, new JoinedPart(statement, joined!, leader, groups.Shown!), run);
    }

    /// <summary>Null: the holders cannot tell, so this node must join.</summary>
    public async Task<PartialGroups?> AskAsync()
    {
        if (Run.AsksSubtracted || Run.Host.JoinersOf(Tables[0].Source.Database, Part) is not { } joiners) return null;
        var tables = Part.Tables.ToArray();
        foreach (var (place, table) in Tables.Index().Where(each => !each.Item.Definition.IsRouted))
            tables[place] = tables[place] with { Digest = await ColumnDigest.OfAsync(table, Run).ConfigureAwait(false) };
        var groups = new PartialGroups(Part.Groups);
        return await joiners(Part with { Tables = tables }, groups).ConfigureAwait(false) ? groups : null;
    }

    /// <summary>A later plan of the same SELECT may add attributes to its tables.</summary>
    private static BoundTable Copy(BoundTable table)
    {
        var copy = new BoundTable(table.Source, table.Definition) { On = table.On };
        foreach (var (name, slot) in table.Slots) copy.Slots[name] = slot;
        return copy;
    }
}

/// <summary>Asks the holders, and merges their answers into the groups. False: one of them could not answer, and the groups are of no use.</summary>
internal delegate Task<bool> Joiners(JoinedPart part, PartialGroups groups);
