using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Operations.Verification;

/// <summary>What comparisons with peers have found since the start (rule 28).</summary>
/// <param name="LastAtMs">When the last comparison ended, in milliseconds since 1970; null before the first.</param>
/// <param name="Compared">Compared pairs of a table and a peer.</param>
/// <param name="Differed">Pairs whose rows differed and were merged both ways.</param>
/// <param name="HealedHere">Changes that this node lacked; <paramref name="HealedThere"/>: that peers lacked.</param>
public sealed record ComparisonFigures(double? LastAtMs, long Compared, long Differed, long HealedHere, long HealedThere, long Failed, string? LastDifference)
{
    public static readonly ComparisonFigures None = new(null, 0, 0, 0, 0, 0, null);
}

/// <summary>
/// Compares tables with peers and merges the differences both ways (rule 28), on demand and at intervals. Only tables that replicate in both directions are
/// compared. Comparisons run one at a time; safe for any thread. With originals records are compared and nothing is merged, and rows are counted on demand.
/// </summary>
public sealed partial class DatabaseComparison(IDatabaseDirectory databases, IVerificationPeers peers, Func<double> now, ILogger<DatabaseComparison> log)
{
    private readonly SemaphoreSlim _one = new(1);
    private volatile ComparisonFigures _figures = ComparisonFigures.None;

    /// <summary>The tables that the last comparison with a peer could not make equal, each with the reason.</summary>
    private volatile ImmutableDictionary<(DatabaseName Database, TableName Table, NodeName Peer), string> _unequal = [];

    public ComparisonFigures Figures => _figures;

    /// <summary>Null: missing blob contents are not fetched.</summary>
    internal BlobFetching? Blobs { get; init; }

    /// <summary>Null: the records of originals are not compared.</summary>
    internal OriginalValues? Values { get; init; }

    /// <summary>Null: the node has no routed tables.</summary>
    internal Residency.SpreadTables? Spread { get; init; }

    /// <param name="inStep">Compares only with connected peers while no changes are on their way in either direction.</param>
    public async Task<ImmutableArray<(DatabaseName Database, TableName Table, TableVerdict Verdict)>> RunAsync(
        IEnumerable<IDatabaseHandle> chosen, bool inStep, CancellationToken cancellation)
    {
        await _one.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            var verdicts = ImmutableArray.CreateBuilder<(DatabaseName, TableName, TableVerdict)>();
            Values?.Keep(databases.All);
            foreach (var database in chosen)
            {
                verdicts.AddRange(await CompareHiddenAsync(database, inStep, cancellation).ConfigureAwait(false));
                Dictionary<TableName, HashSet<RecordKey>>? patched = null;
                foreach (var table in database.Engine.Catalog.Tables.Values.Where(table => table.Replicate != false).OrderBy(table => table.Name.Value, StringComparer.Ordinal))
                {
                    foreach (var peer in peers.Of(database.Name, table.Name, inStep))
                    {
                        if (Spread?.Compares(database, table, peer) == false) continue;
                        var head = database.Engine.Positions.Head;
                        var comparing = ComparisonRules.Of(table).CompareAsync(database, table, peer, peers, Spread, inStep, cancellation);
                        if (comparing is null) continue;
                        var verdict = await comparing.ConfigureAwait(false);
                        Count(database.Name, table.Name, verdict, wasQuiet: database.Engine.Readable.Head == head);
                        verdicts.Add((database.Name, table.Name, verdict));
                    }

                    if (table.IsOfSql) continue;
                    foreach (var original in peers.Originals(database.Name, table.Name).Where(original => !inStep || peers.IsIdle(original, database.Name)))
                    {
                        var sample = inStep ? (patched ??= Values?.Patched(database))?.GetValueOrDefault(table.Name) ?? [] : null;
                        var verdict = await CompareWithOriginalAsync(database, table.Name, original, sample, cancellation).ConfigureAwait(false);
                        if (!inStep) verdicts.Add((database.Name, table.Name, verdict));
                        else if (verdict.State == TableVerdict.Failed) _figures = _figures with { Failed = _figures.Failed + 1 };
                    }
                }
            }

            _figures = _figures with { LastAtMs = now() };
            return verdicts.DrainToImmutable();
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>An alarm ends with the next comparison that finds the table equal, or with the table or the peer.</summary>
    internal IEnumerable<string> Alarms() =>
        from each in _unequal
        let at = each.Key
        where databases.Find(at.Database)?.Engine.Catalog.FindStored(at.Table) is not null
            && peers.Of(at.Database, at.Table, inStep: false).Contains(at.Peer)
        select $"Table {at.Database}.{at.Table} is not the same on {at.Peer}: {each.Value}";

    /// <summary>Every database except <c>system</c>.</summary>
    public IEnumerable<IDatabaseHandle> All =>
        databases.All.Where(database => !database.Name.IsSystem).OrderBy(database => database.Name.Value, StringComparer.Ordinal);

    /// <summary>Compares what SQL has declared, and the counters of its sequences.</summary>
    private async Task<List<(DatabaseName, TableName, TableVerdict)>> CompareHiddenAsync(IDatabaseHandle database, bool inStep, CancellationToken cancellation)
    {
        var verdicts = new List<(DatabaseName, TableName, TableVerdict)>();
        foreach (var table in new[] { HiddenTables.Schema, HiddenTables.Sequences }.Where(database.Engine.Catalog.Hidden.ContainsKey))
        {
            foreach (var peer in peers.Of(database.Name, table, inStep).Where(peer => peers.SharesAll(peer, database.Name)))
            {
                var head = database.Engine.Positions.Head;
                var verdict = await new TableComparison(database, table, peer, peers).WithoutMergingAsync(cancellation).ConfigureAwait(false);
                Count(database.Name, table, verdict, wasQuiet: database.Engine.Readable.Head == head);
                verdicts.Add((database.Name, table, verdict));
            }
        }

        return verdicts;
    }

    /// <param name="sample">Null: an operator has asked, so the rows are counted and all records are compared.</param>
    private async Task<TableVerdict> CompareWithOriginalAsync(
        IDatabaseHandle database, TableName table, NodeName original, HashSet<RecordKey>? sample, CancellationToken cancellation)
    {
        var verdict = sample is null ? await OriginalCount.RunAsync(database, table, original, peers, Spread, cancellation).ConfigureAwait(false)
            : new TableVerdict(original, TableVerdict.Counted, 0, 0, 0, null);
        if (verdict.State == TableVerdict.Failed || Values is null) return verdict;
        try
        {
            var difference = await Values.CompareAsync(database, table, original, sample, cancellation).ConfigureAwait(false);
            if (difference is null) return verdict;
            return verdict with { State = TableVerdict.Differs, Error = verdict.Error is null ? difference : $"{verdict.Error}. {difference}", IsOriginal = true };
        }
        catch (OperationError failure)
        {
            if (verdict.State == TableVerdict.Differs) return verdict;
            return verdict with { State = TableVerdict.Failed, Error = $"the rows are as many, but its records could not be read: {failure.Message}" };
        }
    }

    /// <param name="wasQuiet">Nothing was written meanwhile. A busy table may differ only by the changes that are on their way.</param>
    private void Count(DatabaseName database, TableName table, TableVerdict verdict, bool wasQuiet)
    {
        var figures = _figures with { Compared = _figures.Compared + 1 };
        if (verdict.State == TableVerdict.Differs) LogDiffers(database.Value, table.Value, verdict.Peer.Value, verdict.Error ?? "");
        if (verdict.State == TableVerdict.Failed) figures = figures with { Failed = figures.Failed + 1 };
        else if (verdict.State != TableVerdict.Differs) _unequal = _unequal.Remove((database, table, verdict.Peer));
        else if (wasQuiet) _unequal = _unequal.SetItem((database, table, verdict.Peer), verdict.Error ?? "");
        if (verdict.State == TableVerdict.Healed)
        {
            figures = figures with
            {
                Differed = figures.Differed + 1, HealedHere = figures.HealedHere + verdict.HealedHere, HealedThere = figures.HealedThere + verdict.HealedThere,
                LastDifference = $"{database}.{table} with {verdict.Peer}",
            };
            LogHealed(database.Value, table.Value, verdict.Peer.Value, verdict.Ranges, verdict.HealedHere, verdict.HealedThere);
        }

        _figures = figures;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Table {Database}.{Table} is not the same on {Peer}: {Reason}")]
    private partial void LogDiffers(string database, string table, string peer, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Table {Database}.{Table} differed from {Peer} in {Ranges} ranges: {Here} changes were missing here, {There} there; merged both ways")]
    private partial void LogHealed(string database, string table, string peer, int ranges, long here, long there);
}
