using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Verification;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>
/// Asks and tells how far each member has the decided changes of a database. A write is acknowledged only by a node that has it. So if no member has more than
/// the leader, the leader may go on from what it has.
/// </summary>
internal sealed class MemberPositions(AgreedDatabases all)
{
    public const string Operation = "agreed_versions", Tables = "tables", Outline = "outline";

    private const string Decided = "decided", Applying = "applying";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    private enum Witness
    {
        /// <summary>Must answer, and must have applied its Raft log.</summary>
        Voter,

        /// <summary>Must answer.</summary>
        Replica,

        /// <summary>Counts only if it answers.</summary>
        Optional,
    }

    public static uint[] OutlineOf(IDatabaseHandle database, TableDefinition table)
    {
        using var view = database.OpenView();
        return TableOutline.Of(view, table);
    }

    /// <summary>Why the leader must not begin a new origin; null: it may.</summary>
    /// <param name="mustHearAll">False: the group has decided nothing yet, so a member that is away does not count.</param>
    /// <returns><c>IsBehind</c>: another member has more, and would be the better leader.</returns>
    public static async Task<(string Reason, bool IsBehind)?> WhyNotAnewAsync(
        AgreementParts parts, IDatabaseHandle database, DecidedChanges decided, bool mustHearAll)
    {
        var others = parts.Others;
        var peers = mustHearAll ? WitnessesOfLoss(parts, database, decided) : ConnectedSenders(others, database);
        var obstacles = await Task.WhenAll(peers.Select(witness => AskAsync(witness.Peer, witness.Kind))).ConfigureAwait(false);
        return obstacles.Where(obstacle => obstacle is not null).MaxBy(obstacle => obstacle?.IsBehind)
            ?? (decided.CanAdvance(database.Engine) ? ("it is still writing them", false) : null);

        async Task<(string Reason, bool IsBehind)?> AskAsync(NodeName peer, Witness kind)
        {
            var (answer, failure) = await others.TryCallAsync(peer, new { Operation, Database = database.Name.Value }, Deadline, default).ConfigureAwait(false);
            if (failure is not null)
            {
                // An older node does not know the operation, and has acknowledged nothing.
                if (failure.SaysUnknown(Operation) || kind == Witness.Optional) return null;
                return ($"{peer} may have them, and does not answer ({failure.Message}). Start it, or remove it", false);
            }

            var own = database.Engine.Positions.Through;
            if (TakenVersions.Read(answer.GetProperty(TakenVersions.Member))!.Any(theirs => theirs.Value > own.GetValueOrDefault(theirs.Key)))
                return ($"they have not come from {peer} yet", true);
            var hasReadLog = kind != Witness.Voter || answer.GetProperty(Decided).GetDouble() == decided.Last!.Last.Version;
            return hasReadLog && !answer.GetProperty(Applying).GetBoolean() ? null : ($"{peer} is still writing them", false);
        }
    }

    /// <param name="outlined">The table whose <see cref="TableOutline"/> is wanted; null: none.</param>
    public Action<Utf8JsonWriter> Answer(DatabaseName name, string? asker, string? outlined)
    {
        var (databases, isVoter) = (all.Databases, all.Consensus.OtherVoters?.Any(voter => voter.Value == asker) == true);
        if (databases.WhyClosed(name) is { } reason) throw new OperationError(503, $"Database '{name}' is closed: {reason}");
        var decided = all.Machine?.Find(name);
        var last = decided?.Last?.Last.Version ?? 0;
        all.Machine?.FindDriver(name)?.CatchUp();
        var (database, known) = (databases.Find(name), all.View.Current);
        var engine = database?.Engine;
        var isApplying = engine is not null && decided?.CanAdvance(engine) == true;
        var sent = asker is not null && known.Plan.Find(new NodeName(asker)) is { } peer ? AgreedFlows.LinkOf(known, peer, name, engine?.Catalog).Sends : null;
        var tables = engine?.Catalog.Tables.Values.Where(table => table.IsAgreed && (isVoter || sent?.Allows(table.Name) == true)).ToList() ?? [];
        var outline = tables.Find(table => table.Name.Value == outlined) is { } asked ? OutlineOf(database!, asked) : null;
        var through = engine?.Positions.Through ?? [];
        return json =>
        {
            json.WriteStartObject();
            TakenVersions.Write(json, through.RemoveRange(through.Keys.Where(origin => !AgreedOrigin.Is(origin))));
            json.WriteNumber(Decided, last);
            json.WriteBoolean(Applying, isApplying);
            if (outline is not null)
            {
                json.WriteStartArray(Outline);
                Array.ForEach(outline, json.WriteNumberValue);
                json.WriteEndArray();
            }

            json.WriteStartObject(Tables);
            foreach (var table in tables)
            {
                json.WriteStartObject(table.Name.Value);
                json.WriteNumber("began", table.Began);
                json.WriteNumber("dropped", table.DroppedUpTo);
                json.WriteEndObject();
            }

            json.WriteEndObject();
            json.WriteEndObject();
        };
    }

    private static IEnumerable<(NodeName Peer, Witness Kind)> ConnectedSenders(OtherNodes others, IDatabaseHandle database) =>
        from peer in others.Deciding
        where others.ConnectionWith(peer) is not null
        where database.Engine.Catalog.Tables.Values.All(table => !table.IsAgreed || others.Receives(peer, database.Name, table.Name))
        select (peer, Witness.Optional);

    /// <summary>
    /// All voters may have lost a commit that another replica has, above all if there is only one voter. Leaves are often offline, so the leader
    /// does not wait for them. After the drop of a database, the rows on other nodes are obsolete.
    /// </summary>
    private static IEnumerable<(NodeName Peer, Witness Kind)> WitnessesOfLoss(AgreementParts parts, IDatabaseHandle database, DecidedChanges decided)
    {
        var (others, deciding) = (parts.Others, parts.Others.Deciding.ToHashSet());
        var voters = (parts.Voters() ?? others.Deciding).ToList();
        var wasDropped = !decided.Drops.IsEmpty && database.VersionOf(decided.Last!.Last.Origin) == 0;
        var replicas = others.All.Except(voters).Where(peer => !wasDropped && !others.IsOriginal(peer) && others.ReceivesAll(peer, database.Name));
        return voters.Select(peer => (peer, Witness.Voter))
            .Concat(replicas.Select(peer => (peer, deciding.Contains(peer) ? Witness.Replica : Witness.Optional)));
    }
}
