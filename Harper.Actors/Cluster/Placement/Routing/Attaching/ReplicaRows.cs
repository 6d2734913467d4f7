using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;

namespace Harper.Actors.Routing;

/// <summary>Looks rows of a spread table up for the sake of an edge, with all that any node has of them.</summary>
internal static class ReplicaRows
{
    public const int KeysAtOnce = 256;

    /// <param name="silent">If given, all members are asked, since a write may not have reached the replicas yet. It gets those that do not answer.</param>
    /// <param name="reachable">Members that are asked even if they count as away.</param>
    /// <exception cref="OperationError">The replicas of a row do not answer.</exception>
    public static async Task<IEnumerable<Row?>> OfAsync(
        SpreadTable table, RecordKey[] keys, ImmutableDictionary<NodeName, double> atLeast, CancellationToken cancellation, List<NodeName>? silent = null,
        IReadOnlySet<NodeName>? reachable = null)
    {
        using var view = new SpreadView(table.Database.OpenView(), table.Database, table.Tables);
        var definition = table.In(view.Catalog) ?? throw RoutedReads.Dropped(table);
        if (definition.IsRouted)
        {
            var options = new LookupOptions { AsksAll = true, AsksWriters = silent is not null, AtLeast = atLeast, Reachable = reachable };
            var found = await RoutedLookup.FindAsync(table, keys, options, cancellation).ConfigureAwait(false);
            silent?.AddRange(table.Routed.Members.Where(member => !found.Answered(member)));
            return found.Failure is { } unknown ? throw unknown : keys.Select((_, at) => found[at]);
        }

        var loans = Array.ConvertAll(keys, key => view.ReadRow(definition, key) is { } row ? new RowLoan(key, row) : null);
        return await view.BorrowAsync(definition, [.. loans.OfType<RowLoan>()], null, cancellation).ConfigureAwait(false) is { } failure
            ? throw failure : loans.Select(loan => loan?.Seen is { IsEvicted: false } row ? row : null);
    }
}
