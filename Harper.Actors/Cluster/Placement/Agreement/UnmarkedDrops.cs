using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Verification;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>
/// An earlier version left no mark when it dropped an agreed table alone. So a node compares a table that it has made again with those that began earlier, once
/// after a start. Any thread may use it.
/// </summary>
internal sealed class UnmarkedDrops(AgreementParts parts)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2), ReadingDeadline = TimeSpan.FromMinutes(1);

    /// <summary>A comparison reads the whole table, so all who wait share it. One that has found no lack stays.</summary>
    private readonly ConcurrentDictionary<Guid, Lazy<Task<Doubt?>>> _comparisons = new();

    /// <summary>Null: no table of the database lacks anything by such a drop.</summary>
    public async ValueTask<Doubt?> InAsync(IDatabaseHandle database, Stamp last)
    {
        foreach (var (_, table) in database.Engine.Catalog.Tables)
        {
            if (table is not { IsAgreed: true, Began: > 0, DroppedUpTo: 0, WasDroppedAlone: false }) continue;
            var comparison = _comparisons.GetOrAdd(table.Incarnation, _ => new(() => CompareAsync(parts, database, table, last)));
            try
            {
                if (await comparison.Value.ConfigureAwait(false) is { } doubt) return doubt;
                comparison = null;
            }
            finally
            {
                if (comparison is not null) _comparisons.TryRemove(KeyValuePair.Create(table.Incarnation, comparison));
            }
        }

        return null;
    }

    /// <summary>A voter must hear a majority, and any other node one of those that send it the table. Null: it lacks nothing.</summary>
    public static async Task<Doubt?> CompareAsync(AgreementParts parts, IDatabaseHandle database, TableDefinition table, Stamp last)
    {
        var (votes, witnesses) = (parts.Voters() is not null, LoneDrops.Witnesses(parts, database, table).ToList());
        var answers = await Task.WhenAll(witnesses.Select(AskAsync)).ConfigureAwait(false);
        if (Array.IndexOf(answers, true) is >= 0 and var fuller)
            return new($"has dropped '{database.Name}.{table.Name}' alone, and may lack records that {witnesses[fuller]} has: run verify_database on it", true);
        var silent = answers.Count(answer => answer is null);
        return silent == 0 || (votes ? 2 * silent <= answers.Length : silent < answers.Length) ? null
            : new($"has made '{table.Name}' again, and too few {(votes ? "voters" : "hubs")} say whether they have more records of it: try again", false);

        async Task<bool?> AskAsync(NodeName peer)
        {
            try
            {
                return await MayHaveMoreAsync(parts, peer, database, table, last).ConfigureAwait(false);
            }
            catch (PeerCallException failure)
            {
                return votes && failure.Answered ? false : null;
            }
        }
    }

    private static async Task<bool> MayHaveMoreAsync(AgreementParts parts, NodeName peer, IDatabaseHandle database, TableDefinition table, Stamp last)
    {
        var began = Stopwatch.GetTimestamp();
        do
        {
            var answer = await parts.Others.CallAsync(peer, new { MemberPositions.Operation, Database = database.Name.Value }, Patience, default)
                .ConfigureAwait(false);

            // An older voter may have the records from before a decided drop.
            var isOlder = !answer.TryGetProperty(MemberPositions.Tables, out var tables);
            if (isOlder ? table.DroppedUpTo > 0 : !BeganEarlier(tables, table)) return false;
            if (TakenVersions.Read(answer.GetProperty(TakenVersions.Member))!.GetValueOrDefault(last.Origin) >= last.Version)
            {
                if (!isOlder) return await DiffersAsync(parts, peer, database, table).ConfigureAwait(false);
                var digest = await LoneDrops.DigestOfAsync(parts, peer, database, table, default).ConfigureAwait(false);
                return digest.GetProperty("rows").GetInt64() > database.Engine.Counts.Rows.GetValueOrDefault(table.Name);
            }

            await Task.Delay(100).ConfigureAwait(false);
        }
        while (Stopwatch.GetElapsedTime(began) < Patience);
        return true;
    }

    private static bool BeganEarlier(JsonElement tables, TableDefinition table) => tables.TryGetProperty(table.Name.Value, out var theirs)
        && theirs.GetProperty("dropped").GetDouble() >= table.DroppedUpTo && theirs.GetProperty("began").GetDouble() < table.Began;

    /// <summary>A part that was equal once lacks nothing. The others may differ by writes on their way, so they are compared while they get fewer.</summary>
    private static async Task<bool> DiffersAsync(AgreementParts parts, NodeName peer, IDatabaseHandle database, TableDefinition table)
    {
        var (open, began) = (Enumerable.Range(0, TableOutline.Parts).ToList(), Stopwatch.GetTimestamp());
        var question = new { MemberPositions.Operation, Database = database.Name.Value, Table = table.Name.Value };
        for (var inVain = 0; inVain < 3 && Stopwatch.GetElapsedTime(began) < ReadingDeadline; await Task.Delay(100).ConfigureAwait(false))
        {
            var asking = parts.Others.CallAsync(peer, question, ReadingDeadline, default);
            var own = MemberPositions.OutlineOf(database, table);
            if (!(await asking.ConfigureAwait(false)).TryGetProperty(MemberPositions.Outline, out var theirs)) return true;
            if (open.RemoveAll(part => theirs[part].GetUInt32() == own[part]) == 0) inVain++;
            if (open.Count == 0) return false;
        }

        return true;
    }

    /// <param name="Reason">Follows the name of the node.</param>
    /// <param name="Lacks">False: too few have answered.</param>
    internal sealed record Doubt(string Reason, bool Lacks);
}
