using System.Collections.Concurrent;
using System.Diagnostics;
using Harper.Core.Identity;
using Harper.Core.Links;

namespace Harper.Actors.Peers.Links;

/// <summary>What all connections with one peer share: the operator's options and the rate. Its PeerActor sets the options, and any thread may use it.</summary>
internal sealed class PeerLink
{
    private readonly ConcurrentDictionary<DatabaseName, ResumeState> _resuming = new();
    private volatile LinkOptions _options = LinkOptions.None;

    /// <summary>Milliseconds of a clock that never goes back.</summary>
    public static double NowMs => Stopwatch.GetTimestamp() * 1000.0 / Stopwatch.Frequency;

    public LinkOptions Options { get => _options; set => _options = value; }

    public RateGate Out { get; } = new();

    /// <summary>Holds back a peer that cannot be told the limit.</summary>
    public RateGate In { get; } = new();

    public ResumeState ResumeStateOf(DatabaseName database, InboundBudget budget) => _resuming.GetOrAdd(database, _ => new ResumeState(budget));

    /// <summary>The database <c>system</c> is never limited, because removals and revocations must not wait behind a copy.</summary>
    public LinkWish WishFor(DatabaseName database, LinkCompression configured) =>
        Options is var options && database.IsSystem
            ? new(options.Compression ?? configured, 0, IsFar: false)
            : new(options.Compression ?? configured, options.Rate, IsFar: false);
}
