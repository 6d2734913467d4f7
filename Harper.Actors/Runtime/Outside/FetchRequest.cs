using System.Collections.Immutable;
using Harper.Core.Outside;

namespace Harper.Actors.Outside;

/// <summary>
/// A request to a URL that came from outside, for example from a caller or a certificate: where it may lead, and how much of the answer is taken.
/// </summary>
/// <param name="Policy">The addresses that the URL itself may lead to.</param>
public sealed record FetchRequest(string Url, OutboundPolicy Policy)
{
    /// <summary>The addresses that redirects may lead to; null: redirects are not followed, but treated like any other answer.</summary>
    public OutboundPolicy? Redirects { get; init; }

    /// <summary>Null: a GET.</summary>
    public (byte[] Body, string Type)? Post { get; init; }

    public ImmutableArray<KeyValuePair<string, string>> Headers { get; init; } = [];

    public required long MaxBytes { get; init; }

    /// <summary>The time for the whole exchange.</summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>How long the server may send nothing; null: until <see cref="Timeout"/>.</summary>
    public TimeSpan? Silence { get; init; }

    /// <summary>Judges an answer by its status and headers. Returns what is wrong, in words that follow the URL; null: the body is taken.</summary>
    public Func<HttpResponseMessage, string?> ProblemOf { get; init; } = answer => (int)answer.StatusCode == 200 ? null : $" answers {(int)answer.StatusCode}";
}
