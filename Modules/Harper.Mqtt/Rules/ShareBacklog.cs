using System.Collections.Immutable;

namespace Harper.Core.Mqtt;

/// <summary>What a member of a shared subscription has not acknowledged, as places in the logs. Another goes on from there when it has left.</summary>
/// <param name="From">The version from which on the session has been a member. All its connections have the same.</param>
internal sealed record ShareBacklog(double From)
{
    /// <summary>Rises with each write, so that the order in which rows arrive does not matter.</summary>
    public long Step { get; init; }

    /// <summary>By database: the place in the log before which nothing is left.</summary>
    public ImmutableDictionary<string, string> Places { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>What was acknowledged after those places.</summary>
    public ImmutableArray<DeliveryName> Done { get; init; } = [];

    /// <summary>Not null: no other messages are meant. They were under way to a client when it unsubscribed, and it left without acknowledging them.</summary>
    public ImmutableArray<DeliveryName>? Only { get; init; }

    /// <summary>Not null: no other messages are meant.</summary>
    public PassedMessages? Passed { get; init; }

    /// <summary>Not null: only the messages of this table are meant, which an heir could not read.</summary>
    public string? Table { get; init; }

    /// <summary>
    /// By <see cref="ShareMember.Mark"/>: the newest version that was passed over because that member had drawn it. It may have ended before, unheard.
    /// </summary>
    public ImmutableDictionary<long, double>? LeftTo { get; init; }

    public bool IsSettled => Step == long.MaxValue;

    public ShareBacklog Settled() => new(From) { Step = long.MaxValue, LeftTo = LeftTo, Passed = Passed };

    public ShareBacklog After(ShareBacklog progress) =>
        IsSettled ? this : this with { Step = Step + 1, Places = progress.Places, Done = progress.Done, LeftTo = progress.LeftTo };
}

/// <summary>The versions between which a member left messages to another client, because it had not heard yet that this one had ended.</summary>
internal sealed record PassedMessages(string To, double From, double Through)
{
    /// <summary>The parts that none of the others has.</summary>
    public IEnumerable<PassedMessages> Without(PassedMessages[] others)
    {
        var from = From;
        foreach (var other in others.Where(each => each.To == To && each.From <= Through).OrderBy(each => each.From))
        {
            if (other.From > from) yield return new(To, from, Math.BitDecrement(other.From));
            from = Math.Max(from, Math.BitIncrement(other.Through));
        }

        if (from <= Through) yield return this with { From = from };
    }
}
