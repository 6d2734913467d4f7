using System.Globalization;
using Harper.Core.Identity;

namespace Harper.Core.Time;

/// <summary>What a peer's clock showed, and when this node asked and got the answer.</summary>
/// <param name="AskedAt">When this node asked, by its own clock. All times here are milliseconds since 1970.</param>
/// <param name="AnsweredAt">When the answer arrived, by this node's clock.</param>
/// <param name="Theirs">The peer's clock, as the answer says.</param>
public readonly record struct ClockReading(double AskedAt, double AnsweredAt, double Theirs)
{
    /// <summary>Clocks that follow a time server differ by less than this; a greater difference is reported.</summary>
    public const double WorthAWordMs = 5_000;

    /// <summary>
    /// How far the peer's clock is ahead of this node's; negative when it is behind. The error is at most half of the time that the answer took.
    /// </summary>
    public double AheadMs => Theirs - (AskedAt + AnsweredAt) / 2;

    /// <summary>The least difference between the clocks that fits the time that the answer took.</summary>
    public double SurelyMs => Math.Max(0, Math.Abs(AheadMs) - Math.Max(0, AnsweredAt - AskedAt) / 2);

    public bool IsWorthAWord => SurelyMs > WorthAWordMs;

    /// <param name="harmfulMs">Above this difference, a node sets aside writes of the node whose clock is ahead.</param>
    public bool DoesHarm(double harmfulMs) => SurelyMs > harmfulMs;

    /// <summary>A text for the operator: which node is off and by how much, what follows from it and what to do.</summary>
    /// <param name="harmfulMs">As in <see cref="DoesHarm"/>.</param>
    public string Describe(NodeName self, NodeName peer, double harmfulMs)
    {
        var (ahead, behind) = AheadMs > 0 ? (peer, self) : (self, peer);
        var effect = DoesHarm(harmfulMs)
            ? $"what {ahead} writes is set aside on {behind} until the clock there has reached its time"
            : string.Create(CultureInfo.InvariantCulture, $"from {harmfulMs / 1000:0} s on, what {ahead} writes is set aside on {behind}");
        return $"The clock of {peer} is {Words(Math.Abs(AheadMs))} {(AheadMs > 0 ? "ahead of" : "behind")} the clock of this node ({self}): {effect}. Let both follow a time server (NTP), and set right the one that is wrong";
    }

    private static string Words(double milliseconds)
    {
        var time = TimeSpan.FromMilliseconds(Math.Min(milliseconds, TimeSpan.MaxValue.TotalMilliseconds / 2));
        return time.TotalMinutes < 2 ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.#} s")
            : time.TotalHours < 2 ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes:0.#} min")
            : string.Create(CultureInfo.InvariantCulture, $"{time.TotalHours:0.#} h");
    }
}
