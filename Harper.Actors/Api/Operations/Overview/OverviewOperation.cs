using System.Text.Json;
using Harper.Actors.Membership;
using Harper.Actors.Operations.Verification;
using Harper.Actors.Peers;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Sessions;

namespace Harper.Actors.Operations.Overview;

/// <summary>
/// <c>cluster_overview</c>: the reports of all members in one answer. Each question to a member costs a connection, so all callers share it, and its answer is
/// used for longer the more members there are. Members are asked only while somebody calls.
/// </summary>
internal sealed class OverviewOperation(MembershipView view, PeerBoard board, OwnReport own, IVerificationPeers peers)
{
    private const int LeastRefreshMs = 1000, RefreshMsPerPeer = 200;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);
    private static readonly byte[] OwnPart = """{"operation":"cluster_overview","own":true}"""u8.ToArray();

    private readonly Lock _asking = new();
    private (long At, MembershipSnapshot Of, Task<Member[]> Members)? _round;

    public async ValueTask<OperationAnswer> RunAsync(OperationCall call, CancellationToken cancellation)
    {
        await view.WaitUntilReadyAsync(Patience, cancellation).ConfigureAwait(false);
        if (call.Fields.Flag("own")) return new OperationAnswer(200, writer => JsonSerializer.Serialize(writer, own.Read(), OverviewJson.Default.NodeReport));
        var snapshot = view.Current;
        var settings = snapshot.Settings;
        var refreshMs = Math.Max(LeastRefreshMs, RefreshMsPerPeer * snapshot.Plan.Peers.Count);
        var others = await OthersAsync(snapshot, refreshMs).WaitAsync(cancellation).ConfigureAwait(false);
        var self = new Member(settings.Self.Value, settings.Url, settings.Shard, false, snapshot.Records.Find(settings.Self)?.RevokedCertificates ?? [], own.Read(), null);
        var overview = new ClusterOverview(self.Name, refreshMs, [self, .. others]);
        return new OperationAnswer(200, writer => JsonSerializer.Serialize(writer, overview, OverviewJson.Default.ClusterOverview));
    }

    private Task<Member[]> OthersAsync(MembershipSnapshot snapshot, int refreshMs)
    {
        lock (_asking)
        {
            var now = Environment.TickCount64;
            if (_round is var (at, of, members) && (!members.IsCompleted || now - at < refreshMs && ReferenceEquals(of, snapshot))) return members;
            _round = (now, snapshot, Task.Run(() => Task.WhenAll(snapshot.Plan.Peers.Values.Select(AskAsync))));
            return _round.Value.Members;
        }
    }

    private async Task<Member> AskAsync(PeerPlan peer)
    {
        var status = board.Find(peer.Peer);
        var isOriginal = status?.Databases.Values.Any(sockets => IsOriginal(sockets.Receiving) || IsOriginal(sockets.Sending)) ?? false;
        var member = new Member(peer.Peer.Value, peer.Url, peer.Record?.Shard, isOriginal, peer.Record?.RevokedCertificates ?? [], null, null);
        if (status is not { IsReachable: true } && !peer.IsFar) return member with { Error = $"it has no connection with {view.Settings.Self}" };
        if (isOriginal) return member with { Error = "originals give no report" };
        using var late = new CancellationTokenSource(Patience);
        try
        {
            var answer = await peers.CallAsync(peer.Peer, OwnPart, late.Token).WaitAsync(late.Token).ConfigureAwait(false);
            return member with { Report = answer.Deserialize(OverviewJson.Default.NodeReport) };
        }
        catch (OperationCanceledException)
        {
            return member with { Error = $"it did not answer within {Patience.TotalSeconds} s" };
        }
        catch (Exception failure) when (failure is OperationError or JsonException)
        {
            return member with { Error = failure.Message };
        }
    }

    private static bool IsOriginal(ConnectionStatus? connection) => connection?.PeerKind.Dialect.KnowsOurOperations == false;
}
