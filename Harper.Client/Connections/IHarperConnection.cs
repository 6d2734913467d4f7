namespace Harper.Client;

/// <summary>Carries operations to a node, as JSON: over HTTP, or within the process. Refusals and lost connections are a <see cref="HarperException"/>.</summary>
public interface IHarperConnection
{
    /// <summary>Runs an operation. The caller reads the answer as it comes, and disposes it.</summary>
    /// <param name="isRepeatable">The operation changes nothing, so it may be sent again when its answer is lost.</param>
    Task<Stream> RunAsync(ReadOnlyMemory<byte> operation, bool isRepeatable, CancellationToken cancellation);

    /// <summary>The records that a search finds, then their changes, until the node stops.</summary>
    /// <param name="after">The place of the last event that was seen; null: none.</param>
    IAsyncEnumerable<RawEvent> SubscribeAsync(ReadOnlyMemory<byte> search, string? after, CancellationToken cancellation);
}

/// <summary>An event as a node sends it.</summary>
/// <param name="Place">A subscription can go on after it, at any node; null: it cannot.</param>
/// <param name="Json">Empty: only the place has moved.</param>
public readonly record struct RawEvent(string? Place, ReadOnlyMemory<byte> Json);
