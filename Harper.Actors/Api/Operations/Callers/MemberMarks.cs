using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Verification;
using Harper.Actors.Peers;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Time;

namespace Harper.Actors.Callers;

/// <summary>
/// A full session token has lost its oldest marks, and nobody can tell which. Whatever they named is on some member, so a node asks its neighbours for their
/// vectors, and waits for those.
/// </summary>
internal sealed class MemberMarks(OtherNodes others, MembershipView view, IDatabaseDirectory databases, IClock clock) : IOperationFamily
{
    private const string Question = "session_marks";

    /// <summary>A commit that is under way has a version from before.</summary>
    private const double UnderWayMs = 10_000;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    public IEnumerable<OperationEntry> Entries => [new(Question, OperationAccess.Node, (call, _) => new(Tell(call.Caller.Node)))];

    /// <summary>Null: this node has neighbours, and none answers.</summary>
    public async Task<GatheredMarks?> GatherAsync(CancellationToken cancellation)
    {
        var neighbours = others.All.Where(peer => !others.IsOriginal(peer) && view.Current.Plan.Find(peer) is { IsFar: false }).ToList();
        var answers = await Task.WhenAll(neighbours.Select(peer => AskAsync(peer, cancellation))).ConfigureAwait(false);
        return neighbours.Count > 0 && answers.All(answer => answer is null) ? null
            : new([.. answers.SelectMany(answer => answer?.Marks ?? [])], answers.Select(answer => answer?.AreAllUpTo ?? 0).DefaultIfEmpty().Min());
    }

    private async Task<GatheredMarks?> AskAsync(NodeName peer, CancellationToken cancellation)
    {
        if (others.ConnectionWith(peer) is null) return null;
        try
        {
            var told = await others.CallAsync(peer, new { Operation = Question }, Deadline, cancellation).ConfigureAwait(false);
            var marks = told.GetProperty("databases").EnumerateObject().SelectMany(database => MarksOf(peer, database));
            return new([.. marks], told.GetProperty("now").GetDouble() - UnderWayMs);
        }
        catch (PeerCallException failure)
        {
            // An earlier version does not know the question, and its changes are known from the others.
            return failure.Answered ? new([], 0) : null;
        }
    }

    /// <summary>The changes of a node that has left, of an original, or of one that directions keep from this node may never come.</summary>
    private IEnumerable<SessionMark> MarksOf(NodeName peer, JsonProperty told)
    {
        var name = new DatabaseName(told.Name);
        if (databases.Find(name)?.Engine.Positions is not { } own) return [];
        return
            from mark in TakenVersions.Read(told.Value.GetProperty(TakenVersions.Member))!
            where Core.Agreement.AgreedOrigin.Is(mark.Key) ? own.Through.ContainsKey(mark.Key)
                : view.Current.Plan.Find(mark.Key) is { } origin && (mark.Key == peer || origin.IsFar || own.Through.ContainsKey(mark.Key))
            where mark.Value > 0 && !own.Cursors.ContainsKey(mark.Key) && !others.IsOriginal(mark.Key)
            select new SessionMark(SessionMark.KeyOf(name, mark.Key), mark.Value);
    }

    private OperationAnswer Tell(string? asker)
    {
        var (now, links) = (clock.NowMs, asker is null ? null : view.Current.Plan.Find(new NodeName(asker))?.Links);
        var sent = databases.All.Where(database => !database.Name.IsSystem && links?.GetValueOrDefault(database.Name) is { Sends.IsNone: false }).ToList();
        return new OperationAnswer(200, json =>
        {
            json.WriteStartObject();
            json.WriteNumber("now", now);
            json.WriteStartObject("databases");
            foreach (var database in sent)
            {
                json.WriteStartObject(database.Name.Value);
                TakenVersions.Write(json, database.Engine.Readable.CopyVector);
                json.WriteEndObject();
            }

            json.WriteEndObject();
            json.WriteEndObject();
        });
    }
}
