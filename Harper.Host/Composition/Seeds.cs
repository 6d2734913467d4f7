using System.Net;
using System.Net.Sockets;
using Harper.Actors.Certificates.X509;
using Harper.Actors.Membership;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Host.Configuration;
using Harper.Host.Security;

namespace Harper.Host.Composition;

/// <summary>The nodes of <c>HDB_SEEDS</c>, which are asked on their replication ports whether they are in a cluster.</summary>
/// <param name="wasMember">The configuration says that this node has joined or founded a cluster.</param>
internal sealed class Seeds(IReadOnlyList<NodeName> names, bool wasMember, string username, string password)
{
    public const string Path = "/seed";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    /// <summary>What this node is before it has asked anybody. The founder of an earlier version is known only by its node records.</summary>
    public SeedState OwnState(MembershipView members)
    {
        if (!members.Ready.IsCompleted) return SeedState.Starting;
        var (records, self) = (members.Current.Records, members.Settings.Self);
        return records.IsRemoved(self) ? SeedState.Removed
            : wasMember || !records.Removed.IsEmpty || records.All.Any(record => record.Name != self) ? SeedState.Member
            : SeedState.New;
    }

    /// <summary>What any node answers when it is asked as a seed.</summary>
    /// <param name="serves">Its start has ended, and its first copy is whole.</param>
    public static SeedState AnswerOf(MembershipView members, NodeState state, Seeds? searching, bool serves) =>
        state == NodeState.Removed || members.Current.Records.IsRemoved(members.Settings.Self) ? SeedState.Removed
        : searching?.OwnState(members) == SeedState.New ? SeedState.New
        : state == NodeState.Draining ? SeedState.Draining
        : serves ? SeedState.Member : SeedState.Starting;

    /// <summary>Looks for a member, and has it let this node in. All seeds have the port setting of this node, and use TLS if it does.</summary>
    /// <param name="run">Runs an operation on this node.</param>
    public async Task<JoinAttempt> TryAsync(MembershipView members, Func<object, Task<(int Status, string Message)>> run, CancellationToken cancellation)
    {
        var (self, own) = (members.Settings.Self, new Uri(members.Settings.Url!));
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
#pragma warning disable CA5359 // A node that is in no cluster knows no authority yet, and the questions do not carry the password.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
        handler.SslOptions.CertificateChainPolicy = ChainVerdict.PolicyOf([]);
        using var http = new HttpClient(handler) { Timeout = Deadline, MaxResponseContentBufferSize = 1024 };
        Uri UrlOf(NodeName seed, string path) =>
            new UriBuilder(own.Scheme == "wss" ? "https" : "http", NumberedNodes.Resolve(seed.Value), PeerAddress.PortOf(seed.Value, self, own.Port), path).Uri;
        var asked = names.Select(async seed =>
            (seed, seed == self ? OwnState(members) : await AskAsync(http, UrlOf(seed, Path), cancellation).ConfigureAwait(false)));
        var step = Bootstrap.Decide(self, await Task.WhenAll(asked).ConfigureAwait(false));
        if (step.Join is not { } member) return step.Awaited is null ? new JoinAttempt(null) : Failed(step.Awaited, isRefused: false);
        try
        {
            var (isProven, authority) = await SeedProof.AskAsync(http, UrlOf(member, SeedProof.Path), username, password, cancellation).ConfigureAwait(false);
            if (!isProven) return Failed($"{member} has not proved that it knows the password, so that was not sent", isRefused: true);
            var call = new { operation = "add_node", hostname = member.Value, authority_fingerprint = authority, authorization = new { username, password } };
            var (status, message) = await run(call).ConfigureAwait(false);
            return status == 200 ? new JoinAttempt(member.Value)
                : Failed($"{member} did not let this node in: {message}", JoinPatience.Of(status, message) == TimeSpan.Zero);
        }
        catch (Exception failure)
            when (failure is HttpRequestException or SocketException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return Failed($"{member} is busy or silent", isRefused: false);
        }
    }

    private static JoinAttempt Failed(string reason, bool isRefused)
    {
        var words = $"{reason}. " + (isRefused ? $"{StartVariables.AdministratorPassword} must be that of a super_user there"
            : $"Start all of {StartVariables.Seeds} with this version, or leave out those whose data is gone for good");
        return new JoinAttempt(null, ($"Waiting for the seeds: {words}", $"this node is in no cluster: {words}", isRefused ? default : JoinPatience.ForSeeds));
    }

    private static async Task<SeedState> AskAsync(HttpClient http, Uri url, CancellationToken cancellation)
    {
        try
        {
            using var answer = await http.GetAsync(url, cancellation).ConfigureAwait(false);

            // An earlier version knows no such question, and has not waited for anybody to found its cluster.
            return answer.StatusCode == HttpStatusCode.UpgradeRequired
                ? SeedState.Outdated
                : Bootstrap.StateOf(await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false));
        }
        catch (Exception failure)
            when (failure is HttpRequestException or SocketException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return SeedState.Silent;
        }
    }
}
