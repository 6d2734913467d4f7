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
/// <param name="unnoticed">For so long a link can be dead before it is closed.</param>
internal sealed class MemberMarks(OtherNodes others, MembershipView view, IDatabaseDirectory databases, IClock clock, TimeSpan unnoticed) : IOperationFamily
{
    private const string Question = "session_marks";

    /// <summary>A commit that is under way has a version from before.</summary>
    private const double UnderWayMs = 10_000;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    private readonly double _startedAt = clock.NowMs;

    public IEnumerable<OperationEntry> Entries => [new(Question, OperationAccess.Node, (call, _) => new(Tell(call.Caller.Node)))];

    /// <summary>Names this run of the node in the tokens that it gives out.</summary>
    public ulong Issuer { get; } = (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    public async Task<GatheredMarks> GatherAsync(SessionToken token, CancellationToken cancellation)
    {
        var neighbours = others.All.Where(peer => !others.IsOriginal(peer) && view.Current.Plan.Find(peer) is { IsFar: false });
        var answers = await Task.WhenAll(neighbours.Select(peer => AskAsync(peer, cancellation))).ConfigureAwait(false);

        // The node that has made the token has all that it stands for. A silent one has not made it if it names a later change of a node that answers.
        var living = answers.Where(answer => answer.LostAt is null).Select(answer => answer.Peer).Append(others.Self).Select(Hash).ToHashSet();
        var newest = token.Marks.Where(mark => living.Contains((uint)mark.Key)).Select(mark => mark.Time).DefaultIfEmpty().Max();
        var silent = answers.Where(answer => answer.Issuer is null && answer.UpTo < token.LostUpTo && !(answer.LostAt < newest)).Select(answer => answer.Peer);
        var isVouchedFor = Array.Exists(answers, answer => answer.Issuer == token.Issuer);
        var upTo = answers.Select(answer => answer.UpTo).DefaultIfEmpty().Min();
        return new([.. answers.SelectMany(answer => answer.Marks)], upTo, isVouchedFor ? [] : [.. silent]);

        static uint Hash(NodeName node) => SessionMark.Hash(node.Value);
    }

    private async Task<Told> AskAsync(NodeName peer, CancellationToken cancellation)
    {
        if (others.ConnectionWith(peer) is null) return Untold(peer, lives: false);
        try
        {
            var told = await others.CallAsync(peer, new { Operation = Question }, Deadline, cancellation).ConfigureAwait(false);
            var marks = told.GetProperty("databases").EnumerateObject().SelectMany(database => MarksOf(peer, database));
            return new(peer, told.GetProperty("issuer").GetUInt64(), [.. marks], told.GetProperty("now").GetDouble() - UnderWayMs);
        }
        catch (PeerCallException failure)
        {
            // An earlier version does not know the question, but its answer shows that the link lives.
            return Untold(peer, lives: failure.SaysUnknown(Question));
        }
    }

    /// <summary>This node has what the peer had while their links were level.</summary>
    private Told Untold(NodeName peer, bool lives)
    {
        var levelAt = clock.NowMs - others.BehindFor(peer)?.TotalMilliseconds;
        return lives ? new(peer, null, [], levelAt ?? 0) : new(peer, null, [], levelAt - unnoticed.TotalMilliseconds ?? 0, levelAt ?? _startedAt);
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
            json.WriteNumber("issuer", Issuer);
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

    /// <param name="Issuer">Null: the peer has told nothing.</param>
    /// <param name="UpTo">The peer has no change up to this time that neither this node nor the marks have.</param>
    /// <param name="LostAt">Since when its changes have not come; null: it has answered.</param>
    private sealed record Told(NodeName Peer, ulong? Issuer, SessionMark[] Marks, double UpTo, double? LostAt = null);
}
