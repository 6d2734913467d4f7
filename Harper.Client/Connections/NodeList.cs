using System.Net.Sockets;
using System.Text.Json;

namespace Harper.Client;

/// <summary>
/// The nodes of a client: those that it was given, in the order of preference, then the members that it has learned of and trusts. It has no timer,
/// and looks after itself in the background of requests.
/// </summary>
/// <param name="askMembers">Runs <c>cluster_members</c> at a node; null: no members are learned.</param>
internal sealed class NodeList(KnownNode[] given, Func<Uri, KnownNode> nodeAt, Func<KnownNode, Task<JsonElement>>? askMembers, MemberTrust trust)
{
    private const int LearnEveryMs = 30_000, LearnAgainMs = 2000, MostMembers = 32;

    private readonly KnownNode[] _given = given;
    private volatile KnownNode[] _all = given;
    private KnownNode _current = given[0];
    private long _nextLearning;

    public bool HasOthers => _all.Length > 1;

    /// <inheritdoc cref="MemberTrust.LeftOut"/>
    public string? LeftOut => trust.LeftOut;

    public KnownNode Current => Volatile.Read(ref _current);

    /// <summary>The nodes to try when one has failed. Those that were down come last.</summary>
    public IEnumerable<KnownNode> Beside(KnownNode first) => _all.Where(node => node != first).OrderBy(node => node.IsDown);

    public void Leave(KnownNode node)
    {
        if (Beside(node).FirstOrDefault() is { } next && Interlocked.CompareExchange(ref _current, next, node) == node) node.Leave();
    }

    /// <param name="isOther">The request had to turn to this node.</param>
    public void Answered(KnownNode node, bool isOther)
    {
        node.IsDown = false;
        if (isOther) Volatile.Write(ref _current, node);
        foreach (var better in _given)
        {
            if (better == Current) break;
            if (better.TryBeginLook()) _ = ComeBackAsync(better);
        }
    }

    /// <summary>Called with a node that has let the client in, and is new enough to know the question.</summary>
    public void Learn(KnownNode from)
    {
        var (now, due) = (Environment.TickCount64, Volatile.Read(ref _nextLearning));
        if (askMembers is not null && now >= due && Interlocked.CompareExchange(ref _nextLearning, now + LearnEveryMs, due) == due) _ = LearnAsync(from);
    }

    private async Task ComeBackAsync(KnownNode node)
    {
        if (await node.IsBackAsync().ConfigureAwait(false) && (uint)Array.IndexOf(_given, node) < (uint)Array.IndexOf(_given, Current))
            Volatile.Write(ref _current, node);
    }

    /// <summary>
    /// A client that uses TLS learns of no plain port. A loopback address that another machine names would lead to a stranger on this one. The first member
    /// is the node that was asked, which is known already.
    /// </summary>
    private async Task LearnAsync(KnownNode from)
    {
        try
        {
            var members = (await askMembers!(from).ConfigureAwait(false)).GetProperty("members").EnumerateArray().Skip(1).Take(MostMembers).ToList();
            var urls = members.SelectMany(member => member.GetProperty("urls").EnumerateArray())
                .Select(text => Uri.TryCreate(text.GetString(), UriKind.Absolute, out var url) ? url : null).OfType<Uri>()
                .Where(url => url.Scheme == from.Url.Scheme && (from.Url.IsLoopback || !url.IsLoopback));
            var (before, names) = (_all, members.Select(member => member.GetProperty("name").GetString()).ToHashSet(StringComparer.OrdinalIgnoreCase));
            var silent = before.Where(node => names.Contains(node.Url.DnsSafeHost) && !urls.Any(url => url.Host == node.Url.Host));
            var learned = urls.Where(trust.Allows).Select(url => Array.Find(before, node => node.Url == url) ?? nodeAt(url));
            _all = [.. _given.Append(from).Concat(learned).Concat(silent).DistinctBy(node => node.Url)];
            trust.Report(urls);
        }
        catch (Exception failure) when (failure is HarperException or HttpRequestException or SocketException or OperationCanceledException
            or JsonException or KeyNotFoundException or InvalidOperationException)
        {
            // The client goes on with the nodes that it knows. A role that may not ask will not be allowed in a moment either.
            if (failure is not HarperException { IsTransient: false }) Volatile.Write(ref _nextLearning, Environment.TickCount64 + LearnAgainMs);
        }
    }
}
