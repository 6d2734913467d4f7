using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Time;
using Harper.Core.Verification;
using Harper.Core.Wire.Control;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Operations.Verification;

/// <summary>
/// Compares records with those of originals by their values, and keeps an alarm for each table that differs (rule 26). Nothing is merged, because either side
/// may be the wrong one. One comparison runs at a time; the alarms may be read from any thread.
/// </summary>
/// <param name="link">Makes a socket on which an original is asked for the records of one table.</param>
/// <param name="isMember">An alarm ends with the membership of its node.</param>
internal sealed partial class OriginalValues(
    Func<NodeName, DatabaseName, HolderLink<ReferredRecord>> link, Func<NodeName, bool> isMember, DifferingTables found, IClock clock,
    ILogger<OriginalValues> log)
{
    /// <summary>How many patched records of a table, and how many others in turn, a comparison at an interval takes.</summary>
    private const int Sample = 2_500;

    private const int AtOnce = 100, MostKept = 1_000, MostNamed = 20;

    /// <summary>How long a record must have been left alone. At an interval that is longer than a copy and its rounds take.</summary>
    private const double QuietMs = 300_000, QuietByHandMs = 5_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30), Settling = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<(IDatabaseHandle Database, TableName Table, NodeName Peer), Standing> _tables = new();

    /// <param name="Next">The key after which the next sample goes on; null: from the first.</param>
    /// <param name="At">When the last sample was taken.</param>
    private sealed record Standing(RecordKey? Next, double At, List<RecordKey> Differing);

    /// <summary>Of a spread table each node compares the records that it holds.</summary>
    public NodeName Self { get; init; }

    public IEnumerable<string> Alarms() =>
        from each in found.All
        where isMember(each.Peer)
        select $"Table {each.Database}.{each.Table} is not the same on {each.Peer}: {Describe(each.Count)}";

    /// <summary>Forgets the databases that were dropped.</summary>
    public void Keep(IReadOnlyCollection<IDatabaseHandle> databases)
    {
        foreach (var gone in _tables.Keys.Where(table => !databases.Contains(table.Database))) _tables.TryRemove(gone, out _);
    }

    /// <summary>The keys that were patched too late for the last sample, or since.</summary>
    public Dictionary<TableName, HashSet<RecordKey>> Patched(IDatabaseHandle database)
    {
        var last = _tables.Where(table => table.Key.Database == database).Select(table => table.Value.At).DefaultIfEmpty().Max();
        return OriginalRecords.Patched(database.Engine, (last > 0 ? last : clock.NowMs - 3_600_000) - QuietMs, Sample);
    }

    /// <summary>Returns what differs, in words; null: nothing does.</summary>
    /// <param name="patched">Null: all records are compared. Otherwise these, those that differed before, and the next few in turn.</param>
    /// <exception cref="OperationError">The original does not answer.</exception>
    public async Task<string?> CompareAsync(
        IDatabaseHandle database, TableName table, NodeName peer, IEnumerable<RecordKey>? patched, CancellationToken cancellation)
    {
        var standing = _tables.GetValueOrDefault((database, table, peer)) ?? new Standing(null, 0, []);
        var (asking, differing, now) = (link(peer, database.Name), new HashSet<RecordKey>(), clock.NowMs);
        try
        {
            // After a restart only the count of differing records is known, so they are sought among all.
            if (patched is not null && standing.Differing.Count >= found.CountOf(database.Name, table, peer))
            {
                var next = KeysAfter(database, table, standing.Next);
                await CompareAllAsync(standing.Differing.Union(patched).Union(next), now - QuietMs).ConfigureAwait(false);
                standing = standing with { Next = next.Count < Sample ? null : next[^1], At = now };
            }
            else
            {
                for (var next = KeysAfter(database, table, null); next.Count > 0; next = KeysAfter(database, table, next[^1]))
                    await CompareAllAsync(next, now - (patched is null ? QuietByHandMs : QuietMs)).ConfigureAwait(false);
            }

            // An original does not always say how new its record is, so a change may have been on its way here.
            if (differing.Count > 0) await Task.Delay(Settling, cancellation).ConfigureAwait(false);
            (var suspects, differing) = (differing, []);
            await CompareAllAsync(suspects, now - QuietByHandMs).ConfigureAwait(false);
        }
        finally
        {
            asking.Close();
        }

        _tables[(database, table, peer)] = standing with { Differing = [.. differing] };
        await found.SetAsync(database.Name, table, peer, differing.Count).ConfigureAwait(false);
        if (differing.Count == 0) return null;
        LogDiffering(database.Name.Value, table.Value, peer.Value, string.Join(", ", differing.Order().Take(MostNamed).Select(Text)));
        return Describe(differing.Count);

        async Task CompareAllAsync(IEnumerable<RecordKey> keys, double quietSince)
        {
            foreach (var some in keys.Chunk(AtOnce).TakeWhile(_ => differing.Count < MostKept))
                differing.UnionWith(await DifferingAsync(database, table, asking, some, quietSince, cancellation).ConfigureAwait(false));
        }
    }

    private static string Describe(int count) =>
        $"{(count >= MostKept ? $"{MostKept} or more" : count)} of its records differ on that original, because one side has lost a change "
        + "or counted it twice. "
        + "The log of this node names their keys. Write each anew with its right values, then run verify_database";

    private static List<RecordKey> KeysAfter(IDatabaseHandle database, TableName name, RecordKey? after)
    {
        using var view = database.OpenView();
        return view.Catalog.Find(name) is { } table ? OriginalRecords.After(view, table, after, Sample) : [];
    }

    private async Task<List<RecordKey>> DifferingAsync(
        IDatabaseHandle database, TableName name, HolderLink<ReferredRecord> asking, RecordKey[] keys, double quietSince, CancellationToken cancellation)
    {
        using (var before = database.OpenView())
            keys = before.Catalog.Find(name) is { } known ? Array.FindAll(keys, key => OriginalRecords.CanCompare(before, known, key, quietSince, Self)) : [];
        var answers = await Task.WhenAll(keys.Select(AskAsync)).ConfigureAwait(false);

        // The rows are read after the answers, so that a change which has just reached the original shows here too.
        using var view = database.OpenView();
        if (view.Catalog.Find(name) is not { } table) return [];
        return [.. keys.Where((key, i) => answers[i].IsRead && OriginalRecords.Differs(view, table, key, answers[i].Record, quietSince, Self))];

        async Task<(bool IsRead, ReferredRecord? Record)> AskAsync(RecordKey key)
        {
            try
            {
                return (true, await asking.AskAsync(id => new ControlFrame.GetRecord(id, 1, key, name), Patience, cancellation).ConfigureAwait(false));
            }
            catch (OperationError) when (asking.Failure is null)
            {
                // The original has answered, but with a record that cannot be read here.
                return (false, null);
            }
        }
    }

    private static string Text(RecordKey key)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes)) KeyCodec.WriteJson(key.Span, json);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Records of {Database}.{Table} differ on {Peer}, an original. Write them anew with their right values: {Keys}")]
    private partial void LogDiffering(string database, string table, string peer, string keys);
}
