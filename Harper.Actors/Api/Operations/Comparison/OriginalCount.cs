using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Verification;

/// <summary>
/// Compares a table with an original by the number of its rows. This finds rows that are missing here, which <see cref="OriginalValues"/> cannot ask for. Differences
/// are not merged, because either side may lack something; the verdict says how to copy what is missing.
/// </summary>
internal static class OriginalCount
{
    /// <summary>Rows on their way make the counts differ for a moment, so they are compared several times.</summary>
    private const int Attempts = 4;

    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(500);

    public static async Task<TableVerdict> RunAsync(
        IDatabaseHandle database, TableName table, NodeName peer, IVerificationPeers peers, SpreadTables? spread, CancellationToken cancellation)
    {
        var operation = JsonSerializer.SerializeToUtf8Bytes(new { operation = "describe_table", database = database.Name.Value, table = table.Value, exact_count = true });
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                var there = (await peers.CallAsync(peer, operation, cancellation).ConfigureAwait(false)).GetProperty("record_count").GetInt64();
                var here = await SpreadView.OnOwnThreadAsync(() => Rows(database, table, spread), cancellation).ConfigureAwait(false);
                if (here == there) return new TableVerdict(peer, TableVerdict.Counted, 0, 0, 0, null);
                if (attempt == Attempts)
                {
                    return new TableVerdict(peer, TableVerdict.Differs, 0, 0, 0,
                        $"{here} rows here, {there} there: resync_database with 'from' fetches what is lacking here, with 'to' it sends what is lacking there") { IsOriginal = true };
                }

                await Task.Delay(Settling, cancellation).ConfigureAwait(false);
            }
        }
        catch (OperationError failure)
        {
            return new TableVerdict(peer, TableVerdict.Failed, 0, 0, 0, failure.Message);
        }
    }

    private static long Rows(IDatabaseHandle database, TableName table, SpreadTables? spread)
    {
        using var view = new SpreadView(database.OpenView(), database, spread);
        return view.Catalog.Find(table) is { } definition ? view.Count(definition, exact: true) : 0;
    }
}
