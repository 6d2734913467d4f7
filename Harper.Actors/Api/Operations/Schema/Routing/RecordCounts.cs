using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Actors.Operations.Schema;

/// <summary>The numbers of records for a description. Those of routed tables and under a rule by row, and their last writes, are searched for first.</summary>
internal sealed class RecordCounts(bool isExact, Caller reader, Dictionary<(DatabaseName, TableName), (long Count, double? Updated)> routed)
{
    private const int AtOnce = 8;

    private static readonly Caller Node = new(null, SuperUser: true);

    /// <param name="data">Null: the node has no cluster.</param>
    /// <exception cref="Core.Operations.OperationError">502: an exact count is wanted, and not all records can be reached.</exception>
    public static async ValueTask<RecordCounts> OfAsync(
        DataAccess? data, IEnumerable<IDatabaseHandle> databases, Func<IDatabaseHandle, TableDefinition, bool> isDescribed, bool isExact, Caller caller,
        CancellationToken cancellation)
    {
        var tables = databases.Where(database => data is not null && (database.Engine.Catalog.HasRoutedTables || caller.Rules is not null))
            .SelectMany(database => database.Engine.Catalog.Tables.Values.Select(table => (Database: database, Table: table)))
            .Where(each => (each.Table.IsRouted || caller.Rules?.On(each.Database.Engine.Catalog, each.Table)?.Shown is not null)
                && isDescribed(each.Database, each.Table));
        var counts = new Dictionary<(DatabaseName, TableName), (long, double?)>();
        foreach (var some in tables.Chunk(AtOnce))
        {
            var counted = await Task.WhenAll(some.Select(each => CountAsync(each.Database, each.Table))).ConfigureAwait(false);
            foreach (var (each, count) in some.Zip(counted)) counts[(each.Database.Name, each.Table.Name)] = count;
        }

        return new RecordCounts(isExact, caller, counts);

        async Task<(long, double?)> CountAsync(IDatabaseHandle database, TableDefinition table)
        {
            using var session = data!.Open(Node.HeldTo(caller.Rules) with { Seen = caller.Seen });
            try
            {
                session.OpensUnpopulatedViews = true;
                var access = session.Table(database.Name, table.Name, Grants.Read);
                var (count, isCalm) = isExact ? (await session.CountAsync(access, new SearchQuery(null), cancellation).ConfigureAwait(false), true)
                    : await session.EstimateAsync(access, cancellation).ConfigureAwait(false);
                return (count, isCalm && count > 0 ? await LastUpdatedAsync(session, access, cancellation).ConfigureAwait(false) : null);
            }
            catch (Core.Operations.OperationError refused) when (refused.Status is 403 or 404)
            {
                // The table was dropped, or this node cannot apply its rule and shows none of its rows.
                return (0, null);
            }
        }
    }

    /// <summary>The sizes of a description are those of the whole database, or shares of them.</summary>
    public bool HidesRows(IReadView view) => reader.Rules?.MayLimit(view.Catalog) == true && view.Catalog.Tables.Values.Any(table => HidesRows(view, table));

    private bool HidesRows(IReadView view, TableDefinition table) => reader.Rules?.On(view.Catalog, table)?.Shown is not null;

    public long Of(IReadView view, TableDefinition table) =>
        routed.TryGetValue((view.Catalog.Database, table.Name), out var asked) ? asked.Count : HidesRows(view, table) ? 0 : view.Count(table, isExact);

    /// <summary>When a table was last written; null: its holders cannot tell.</summary>
    /// <param name="here">Tells it of a table whose rows are all on this node.</param>
    public double? LastUpdated(IReadView view, TableDefinition table, Func<double?> here) =>
        routed.TryGetValue((view.Catalog.Database, table.Name), out var asked) ? asked.Updated : here();

    private static async Task<double?> LastUpdatedAsync(DataSession session, TableAccess table, CancellationToken cancellation)
    {
        if (table.Definition.Attributes.FirstOrDefault(attribute => attribute is { Assigned: AssignedTime.Updated, Indexed: true }) is not { } time)
            return null;
        try
        {
            using var newest = session.Search(table, new SearchQuery(null) { Sort = [new SortTerm([time.Name], Descending: true)], Limit = 1 }, cancellation);
            return await newest.MoveNextAsync().ConfigureAwait(false) ? newest.Current.Version : null;
        }
        catch (Core.Operations.OperationError away) when (away.Status >= 502)
        {
            return null;
        }
    }
}
