using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Verification;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>
/// Asks and tells how far each member has the decided changes of a database. A write is acknowledged only by a node that has it. So if no member has more than
/// the leader, the leader may go on from what it has.
/// </summary>
internal sealed class MemberPositions(AgreedDatabases all)
{
    public const string Operation = "agreed_versions";

    private const string Decided = "decided", Applying = "applying", Tables = "tables";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    /// <summary>A voter whose table began before this node's, and that has more records of it or cannot be compared; null: none.</summary>
    /// <exception cref="OperationError">503: those that answer are no majority with this node, so the others may have the records.</exception>
    public static async Task<NodeName?> WhoHasMoreAsync(
        AgreementParts parts, IDatabaseHandle database, TableDefinition table, Stamp last, Func<string, OperationError> refusal)
    {
        var silent = 0;
        var answers = await Task.WhenAll((parts.Voters() ?? []).Select(AskAsync)).ConfigureAwait(false);
        return answers.FirstOrDefault(peer => peer is not null) ?? (2 * silent <= answers.Length ? null
            : throw refusal($"has made '{table.Name}' again, and too few voters say whether they have more records of it: try again"));

        async Task<NodeName?> AskAsync(NodeName peer)
        {
            var began = Stopwatch.GetTimestamp();
            try
            {
                do
                {
                    var answer = await parts.Others.CallAsync(peer, new { Operation, Database = database.Name.Value }, Deadline, default).ConfigureAwait(false);
                    var isInStep = TakenVersions.Read(answer.GetProperty(TakenVersions.Member))!.GetValueOrDefault(last.Origin) >= last.Version;
                    var isOlder = !answer.TryGetProperty(Tables, out var tables);

                    // An older voter may have the records from before a decided drop. It counts its records only for a digest, which reads them all.
                    if (isOlder && table.DroppedUpTo > 0) return null;
                    if (isOlder && isInStep) return await HasMoreByDigestAsync(peer).ConfigureAwait(false) ? peer : null;
                    if (!isOlder && HasNoMore(tables, isInStep)) return null;
                    await Task.Delay(100).ConfigureAwait(false);
                }
                while (Stopwatch.GetElapsedTime(began) < Deadline);
                return peer;
            }
            catch (PeerCallException failure)
            {
                if (!failure.Answered) Interlocked.Increment(ref silent);
                return null;
            }
        }

        async Task<bool> HasMoreByDigestAsync(NodeName peer) =>
            (await LoneDrops.DigestOfAsync(parts, peer, database, table, default).ConfigureAwait(false)).GetProperty("rows").GetInt64() > OwnRows();

        bool HasNoMore(JsonElement tables, bool isInStep) => !tables.TryGetProperty(table.Name.Value, out var theirs)
            || theirs.GetProperty("dropped").GetDouble() < table.DroppedUpTo || theirs.GetProperty("began").GetDouble() >= table.Began
            || (isInStep && theirs.GetProperty("rows").GetInt64() <= OwnRows());

        long OwnRows() => database.Engine.Counts.Rows.GetValueOrDefault(table.Name);
    }

    /// <summary>Why the leader must not begin a new origin; null: it may.</summary>
    /// <param name="mustHearAll">False: a member that is away does not count.</param>
    /// <returns><c>IsBehind</c>: another member has more, and would be the better leader.</returns>
    public static async Task<(string Reason, bool IsBehind)?> WhyNotAnewAsync(
        AgreementParts parts, IDatabaseHandle database, DecidedChanges decided, bool mustHearAll)
    {
        var others = parts.Others;
        var peers = mustHearAll ? parts.Voters() ?? others.Deciding : others.Deciding.Where(peer => others.ConnectionWith(peer) is not null
            && database.Engine.Catalog.Tables.Values.All(table => !table.IsAgreed || others.Receives(peer, database.Name, table.Name)));
        var obstacles = await Task.WhenAll(peers.Select(AskAsync)).ConfigureAwait(false);
        return decided.IsApplying ? ("it is still writing them", false)
            : obstacles.Where(obstacle => obstacle is not null).MaxBy(obstacle => obstacle?.IsBehind);

        async Task<(string Reason, bool IsBehind)?> AskAsync(NodeName peer)
        {
            JsonElement answer;
            try
            {
                answer = await others.CallAsync(peer, new { Operation, Database = database.Name.Value }, Deadline, default).ConfigureAwait(false);
            }
            catch (PeerCallException failure)
            {
                // An older node does not know the operation, and has acknowledged nothing.
                var isOlder = failure.Answered && failure.Message.Contains($"'{Operation}' not found", StringComparison.Ordinal);
                return isOlder || !mustHearAll ? null : ($"{peer} may have them, and does not answer ({failure.Message}). Start it, or remove it", false);
            }

            var own = database.Engine.Positions.Through;
            if (TakenVersions.Read(answer.GetProperty(TakenVersions.Member))!.Any(theirs => theirs.Value > own.GetValueOrDefault(theirs.Key)))
                return ($"they have not come from {peer} yet", true);
            var hasReadLog = !mustHearAll || answer.GetProperty(Decided).GetDouble() == decided.Last!.Last.Version;
            return hasReadLog && !answer.GetProperty(Applying).GetBoolean() ? null : ($"{peer} is still writing them", false);
        }
    }

    public Action<Utf8JsonWriter> Answer(DatabaseName name, string? asker)
    {
        var (databases, isVoter) = (all.Databases, all.Consensus.OtherVoters?.Any(voter => voter.Value == asker) == true);
        if (databases.WhyClosed(name) is { } reason) throw new OperationError(503, $"Database '{name}' is closed: {reason}");
        var decided = all.Machine?.Find(name);
        var last = decided?.Last?.Last.Version ?? 0;
        decided?.Apply();
        var isApplying = decided?.IsApplying == true;
        var engine = databases.Find(name)?.Engine;
        var through = engine?.Positions.Through ?? [];
        return json =>
        {
            json.WriteStartObject();
            TakenVersions.Write(json, through.RemoveRange(through.Keys.Where(origin => !AgreedOrigin.Is(origin))));
            json.WriteNumber(Decided, last);
            json.WriteBoolean(Applying, isApplying);
            json.WriteStartObject(Tables);
            foreach (var table in isVoter ? engine?.Catalog.Tables.Values.Where(table => table.IsAgreed) ?? [] : [])
            {
                json.WriteStartObject(table.Name.Value);
                json.WriteNumber("began", table.Began);
                json.WriteNumber("dropped", table.DroppedUpTo);
                json.WriteNumber("rows", engine!.Counts.Rows.GetValueOrDefault(table.Name));
                json.WriteEndObject();
            }

            json.WriteEndObject();
            json.WriteEndObject();
        };
    }
}
