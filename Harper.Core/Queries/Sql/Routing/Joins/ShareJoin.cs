using Harper.Core.Identity;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>Plans and runs a <see cref="JoinedPart"/> on a holder.</summary>
internal static class ShareJoin
{
    private const int MostBytes = 4 << 20;

    /// <summary>The statement puts the groups in order by itself, so none needs the key of its first record.</summary>
    private static readonly byte[] AnyKey = [0];

    /// <summary>Null: this node has another copy of some table than the asker, or the groups are too many.</summary>
    /// <param name="host">Gives this node's shares in blocks.</param>
    /// <exception cref="Operations.OperationError">Only the asker can judge some row, or name the statement that fails.</exception>
    public static async Task<ReadOnlyMemory<byte>?> RunAsync(JoinedPart part, DatabaseName database, ISqlHost host)
    {
        var (run, statement) = (new SqlRun(host, new SqlText(""), 0) { ReadsOwnShares = true, Session = part.Session }, part.Statement);
        var owners = part.Tables.Index().SelectMany(table => table.Item.Slots.Select(slot => (slot, table.Index))).ToDictionary();
        var tables = Array.ConvertAll(part.Tables, Bind);
        foreach (var (table, sent) in tables.Zip(part.Tables))
        {
            if ((table.Definition.Residency is null ? 0 : table.Definition.IsRouted ? table.Definition.Routing!.Layout.Id : default(ulong?)) != sent.Layout
                || (sent.Layout == 0 && await ColumnDigest.OfAsync(table, run).ConfigureAwait(false) != sent.Digest)) return null;
        }

        var grouping = part.Groups with
        {
            Keys = Array.ConvertAll(statement.Keys, key => Bound(key)!),
            Aggregates = Array.ConvertAll(statement.Aggregates, call => (Call)Bound(call)!),
        };
        var groups = new HolderGroups(grouping, owners.Keys.DefaultIfEmpty().Max() + 1, [], run);
        var planner = new JoinPlanner(tables, Bound(statement.Filter), new Formulas(run), []);
        var joined = Trimmed(planner.Join(default), [.. groups.Plan.Shown!, .. groups.Plan.Aggregates.SelectMany(each => each.Value.Slots)], part.Leader);
        return planner.Filter is not null ? null : await GroupsAsync(joined, groups, run).ConfigureAwait(false);

        BoundTable Bind(JoinedTable sent)
        {
            var table = new BoundTable(new TableSource(0, database, sent.Name, Join: sent.Kind), host.Scope.View(database).Catalog.Find(sent.Name)
                ?? throw HolderHost.Refusal())
            { On = Bound(sent.On.Filter) };
            foreach (var (name, slot) in statement.Fields.Where(field => sent.Slots.Contains(field.Slot))) table.Slots[name] = slot;
            return table;
        }

        Expression? Bound(Expression? sent) => sent?.Replace(each => each is not Field field ? null
            : owners.TryGetValue(field.Slot, out var table) ? field with { Table = table } : throw HolderHost.Refusal());
    }

    private static TablePlan[] Trimmed(TablePlan[] tables, HashSet<int> used, int leader)
    {
        foreach (var table in tables) used.UnionWith([.. table.On?.Slots ?? [], .. table.After?.Slots ?? []]);
        return Array.ConvertAll(tables, table => table with
        {
            Query = table.Query with { AnyOrder = true, TakesAllHeld = table.Number != leader },
            Carried = [.. table.Table.Slots.Values.Where(used.Contains)],
            TakesAnyOrder = true,

            // A search for each row would ask other nodes.
            Lookup = table.Table.Definition.IsRouted ? null : table.Lookup,
        });
    }

    private static async Task<ReadOnlyMemory<byte>?> GroupsAsync(TablePlan[] joined, HolderGroups groups, SqlRun run)
    {
        var chain = new JoinChain(new SelectPlan(joined, null, groups.Plan, [], [], false, [], 0, null, groups.Row.Length - 1), groups.Row, run);
        foreach (var wait in groups.Grouped.Of(chain.Rows(blocks => groups.Grouped.Taking(blocks, groups.Plan))))
        {
            if (wait is not null) await wait.ConfigureAwait(false);
            else groups.Write(AnyKey);
            if (groups.Written.Length > MostBytes) return null;
        }

        return groups.Written;
    }
}
