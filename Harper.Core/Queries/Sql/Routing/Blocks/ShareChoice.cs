using Harper.Core.Reading;
using Harper.Core.Search;
using Harper.Core.Sql.Planning;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Sharing;

/// <summary>Decides when the holders of a routed table read it in blocks, and puts the first question together.</summary>
internal static class ShareChoice
{
    /// <summary>Sending a record that an index finds, in the units of <see cref="KeptColumns.CostOfRow"/>.</summary>
    private const int FetchCost = 75;

    /// <summary>The holders of one record all pass its row.</summary>
    private const int PassedRows = 2;

    /// <summary>A filter of keys goes with the question for each page.</summary>
    private const int MostSieveBytes = 512 << 10;

    /// <summary>Null: a search is quicker or gives another order, or the holders cannot answer so.</summary>
    /// <param name="inOrder">The reader needs the order of the table's search.</param>
    /// <param name="statement">Is asked only if blocks pay.</param>
    public static (IShareReader Reader, ShareQuestion Question)? Of(TablePlan table, KeySieve[] sieves, bool inOrder, Func<StatementPart?> statement)
    {
        if (RangeOf(table, sieves, inOrder, runs: true) is not var (range, sought) || statement() is not { } part) return null;
        if (ReaderOf(table) is not { } reader) return null;
        var (rows, room) = (Stretch.OfRows(0, range), MostSieveBytes);
        return (reader, new ShareQuestion(part)
        {
            From = rows.From[StoreKeys.TablePrefix..],
            To = range.To is null ? null : rows.To[StoreKeys.TablePrefix..],
            Sought = sought,
            Sieves = [.. sieves.OrderBy(sieve => sieve.Keys.Count).Where(Fits).Select(sieve => (sieve.Field.Slot, sieve.Keys))],
        });

        bool Fits(KeySieve sieve) => part.Reads(sieve.Field.Slot) && sieve.Keys.Written is { } bytes && (room -= bytes.Length) >= 0;
    }

    /// <summary>Whether <see cref="Of"/> would choose blocks now. The keys that a join will bring are not known yet.</summary>
    public static bool IsExpected(TablePlan table, bool inOrder) =>
        RangeOf(table, table.Sieves, inOrder, runs: false) is not null && ReaderOf(table) is not null;

    private static IShareReader? ReaderOf(TablePlan table) => table.Run.Host.SharesOf(table.Table.Source.Database, table.Table.Source.Table, table.Query);

    private static (IndexRange Range, SoughtKeys? Sought)? RangeOf(TablePlan table, KeySieve[] sieves, bool inOrder, bool runs)
    {
        if (table.Table is not { Rows: null, Definition.IsRouted: true, Slots.Count: <= ShareQuestion.MostColumns }) return null;
        var (query, (source, definition)) = (table.Query, table.Table);
        if (query is not { Limit: null, Offset: 0, Near: null, Reverse: false, Preferred: null, Sort: [] or [{ IsKey: true, Descending: false }] }) return null;
        var path = SearchPlanner.Plan(definition, query).Path;
        var mustScan = table.Run.ReadsOwnShares;
        if ((path is AccessPath.ByKey && !mustScan) || (inOrder && !query.AnyOrder && query.Sort.IsEmpty && !RuleOrder.IsByKey(path))) return null;

        // Blocks would have to find the words of every record.
        var view = table.Run.Host.Scope.View(source.Database);
        if (Costs.Folding(query.Condition) > 0 || view.StoreOf(definition) is not { } store) return null;
        var (records, range) = ((double)view.Count(definition, exact: false), path is AccessPath.KeyScan scan ? scan.Range : default);
        if (!ColumnScan.Pays(records) && !mustScan) return null;
        var isWhole = query.Condition is null || (path is AccessPath.KeyScan && range is { From: null, To: null } && definition.Indexes.IsEmpty);
        var found = isWhole ? records : SearchEstimates.Of(view, definition, query.Condition);
        var scanned = range is { From: null, To: null } ? records : found;
        var sought = SoughtKeys.Cheapest(table, sieves, found);
        var cost = sought?.Cost ?? (mustScan ? double.PositiveInfinity : FetchCost * found);
        string[] columns = [.. table.Attributes.Select(attribute => attribute.Key), HoldersColumn.NameOf(definition.Routing!.Layout)];
        if (!mustScan && (sought?.GoesByKey ?? !ColumnScan.Pays(4 * scanned))) return null;
        var passing = PassedRows * scanned * store.State.Columns.CostOfRow(columns, store.Rows);
        var isDearer = sought is var (count, _, _) ? Threshold.SoughtKeys.IsExceeded(count, count * passing / cost) : passing <= cost;
        if (isDearer || Threshold.JoinsPassedOver.Detours(1) > 0) return (range, null);

        // The columns that are kept here stand for those of all holders.
        if (runs) store.State.Columns.Spend(cost * store.Rows / records / PassedRows, store.Rows);
        return sought?.Keys() is { } keys ? (range, keys) : sought is not null || mustScan ? (range, null) : null;
    }
}
