using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Harper.Actors.Certificates;
using Harper.Actors.Membership;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Time;

namespace Harper.Actors.Cluster;

/// <summary>
/// <c>create_join_token</c>, and the tokens that it gave out. They are kept in memory only, so that a restart, a backup or a copy of the disk lets nobody in.
/// </summary>
internal sealed class JoinTokens(MembershipView members, CertificateView? certificates, IClock clock)
{
    /// <summary>It must fit into the 123 bytes with which a socket is closed.</summary>
    public const string Unknown = "the join token has expired, was used, or predates a restart: run 'harper token', or for a successor 'harper replace_node'";

    public const string OnlyToJoin = "a join token serves only to join";

    private const int MaxOpen = 1000, UsualSeconds = 15 * 60, MaxSeconds = 24 * 60 * 60;

    /// <summary>How long the node that used a token may repeat its call, because the answer may have been lost.</summary>
    private const int RepeatMs = 2 * 60 * 1000;

    /// <summary>A first start makes its key meanwhile.</summary>
    private static readonly TimeSpan KeyDeadline = TimeSpan.FromSeconds(60);

    private readonly Dictionary<string, Issued> _open = [];

    /// <summary>Null: the secret lets nobody in.</summary>
    public Issued? Find(string secret)
    {
        lock (_open) return _open.GetValueOrDefault(HashOf(secret)) is { IsOver: false } token ? token : null;
    }

    /// <summary>The authority of the certificate that this node shows to others. It is no secret.</summary>
    public string? AuthorityPem() => certificates?.Current?.OwnAuthority(Now)?.Certificate.ExportCertificatePem();

    private DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds((long)clock.NowMs);

    public async Task<JsonElement> CreateAsync(OperationFields fields, CancellationToken cancellation)
    {
        var check = new FieldCheck(fields);
        var seconds = check.Seconds("expires_in") ?? UsualSeconds;
        if (seconds > MaxSeconds) check.Problem($"'expires_in' must be {MaxSeconds} seconds at most");
        check.Throw();
        if (members.Settings.IsLeaf)
            throw OperationError.Bad(Exclusions.WordsOf(TableFeature.JoinThroughLeaf, name: string.Join(", ", members.Settings.Hubs)));
        if (members.Settings.Url is not { } own || !PeerAddress.TryParseUrl(own, out var url, out _))
            throw OperationError.Bad(
                "No node can join this one, because it has no replication port: start it with --NODE_HOSTNAME, the name by which others reach it");
        var fingerprint = await FingerprintAsync(cancellation).ConfigureAwait(false);
        var token = new JoinToken(url, fingerprint, RandomNumberGenerator.GetHexString(2 * JoinToken.SecretBytes));
        var end = Now.AddSeconds(seconds);
        lock (_open)
        {
            foreach (var (hash, _) in _open.Where(open => open.Value.IsOver).ToList()) _open.Remove(hash);
            if (_open.Count >= MaxOpen) throw new OperationError(429, $"{MaxOpen} join tokens are open: use them, or wait until they expire");
            _open[HashOf(token.Secret)] = new Issued(clock, end.ToUnixTimeMilliseconds());
        }
        return JsonSerializer.SerializeToElement(new Dictionary<string, string?>
        {
            ["token"] = token.Text,
            ["url"] = own,
            ["authority_fingerprint"] = fingerprint,
            ["expires_at"] = end.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
        });
    }

    /// <summary>Null: a public authority has signed the certificate of this node, or it has no TLS.</summary>
    public async Task<string?> FingerprintAsync(CancellationToken cancellation) =>
        members.Settings.Url?.StartsWith("wss:", StringComparison.OrdinalIgnoreCase) != true ? null
        : certificates is not null && await certificates.WaitAsync(KeyDeadline, cancellation).ConfigureAwait(false) is { } snapshot
            ? snapshot.OwnAuthority(Now)?.Certificate.GetCertHashString(HashAlgorithmName.SHA256)
            : throw new OperationError(503, "The node is starting, and still makes its key; try again in a moment") { RetryAfterSeconds = 2 };

    /// <summary>Secrets are looked up by their hashes, so that the time of a search tells nothing about them.</summary>
    private static string HashOf(string text) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <summary>A token that was given out. It belongs to the first node that uses it, and to that node's key.</summary>
    internal sealed class Issued(IClock clock, double endMs)
    {
        private readonly Lock _using = new();
        private double _endMs = endMs;
        private (NodeName Node, string? Request)? _user;

        public bool IsOver => clock.NowMs >= Volatile.Read(ref _endMs);

        /// <param name="request">The request for a certificate that the node brings.</param>
        /// <exception cref="OperationError">403: the token does not let this node in.</exception>
        public void Use(NodeName node, string? request, bool isMember)
        {
            lock (_using)
            {
                if (IsOver || (_user is { } user && user != (node, request))) throw new OperationError(403, Unknown);
                if (_user is not null) return;
                if (isMember)
                    throw new OperationError(403, $"{node} is a member already, and a token gives nobody its name: choose another, "
                        + $"or take the token of 'harper replace_node hostname={node}' if this node is its successor");
                _user = (node, request);
                Volatile.Write(ref _endMs, Math.Min(_endMs, clock.NowMs + RepeatMs));
            }
        }
    }
}
