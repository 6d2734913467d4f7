using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Verification;
using Harper.Actors.Peers;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Agreement;

/// <summary>
/// Asks and tells how far each member has the decided changes of a database. A write is acknowledged only by a node that has it. So if no member has more than
/// the leader, the leader may go on from what it has.
/// </summary>
/// <param name="machine">Gives null while the consensus does not run here.</param>
internal sealed class MemberPositions(IDatabaseDirectory databases, Func<TablesMachine?> machine) : IOperationFamily
{
    private const string Operation = "agreed_versions", Decided = "decided", Applying = "applying";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    public IEnumerable<OperationEntry> Entries => [new(Operation, OperationAccess.Node, (call, _) => new(Answer(call)))];

    /// <summary>Why the leader must not begin a new origin; null: it may.</summary>
    /// <param name="mustHearAll">False: a member that is away does not count.</param>
    /// <returns><c>IsBehind</c>: another member has more, and would be the better leader.</returns>
    public static async Task<(string Reason, bool IsBehind)?> WhyNotAnewAsync(
        OtherNodes others, IDatabaseHandle database, DecidedChanges decided, bool mustHearAll)
    {
        var peers = others.Deciding.Where(peer => mustHearAll || others.ConnectionWith(peer) is not null);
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

    private OperationAnswer Answer(OperationCall call)
    {
        var name = new DatabaseName(call.Fields.Text("database") ?? throw OperationError.Bad("'database' is required"));
        if (databases.WhyClosed(name) is { } reason) throw new OperationError(503, $"Database '{name}' is closed: {reason}");
        var decided = machine()?.Find(name);
        var last = decided?.Last?.Last.Version ?? 0;
        decided?.Apply();
        var isApplying = decided?.IsApplying == true;
        var through = databases.Find(name)?.Engine.Positions.Through ?? [];
        return new OperationAnswer(200, json =>
        {
            json.WriteStartObject();
            TakenVersions.Write(json, through.RemoveRange(through.Keys.Where(origin => !AgreedOrigin.Is(origin))));
            json.WriteNumber(Decided, last);
            json.WriteBoolean(Applying, isApplying);
            json.WriteEndObject();
        });
    }
}
