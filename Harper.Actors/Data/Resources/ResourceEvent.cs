using System.Text.Json;

namespace Harper.Actors.Resources;

/// <summary>An event of a subscription.</summary>
/// <param name="Id">A reader that has seen this event can resume after it, at any node; null: it cannot resume from here.</param>
/// <param name="Write">Writes the properties of the event into an open JSON object; null: only the reader's place has moved.</param>
public sealed record ResourceEvent(string? Id, Action<Utf8JsonWriter>? Write)
{
    /// <summary><see cref="Write"/> writes one whole JSON value instead of properties.</summary>
    public bool IsWhole { get; init; }

    /// <summary>The reader drops its records, so it must not go on after an earlier event.</summary>
    internal bool VoidsPlace { get; init; }

    /// <summary>An id after which the reader begins anew and misses no message. It stands apart, because an <see cref="Id"/> ends the first records.</summary>
    internal string? VoidId { get; init; }

    /// <summary>A mark among the events of code. False: its first records follow, and another mark ends them. True: they have ended.</summary>
    internal bool? EndsFirstRecords { get; init; }

    /// <summary>The subscription that the event belongs to, for the carrier that holds its bytes; null: it comes from a resource that has none.</summary>
    internal Subscribers.Subscriber? For { get; init; }
}
