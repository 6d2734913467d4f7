using Harper.Core.Constraints;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>One step of a <see cref="LogicalDecoder"/>.</summary>
internal abstract record DecodedEvent
{
    public sealed record Begin(double Position, double Time) : DecodedEvent;

    public sealed record Truncate(List<PublishedTable> Tables) : DecodedEvent;

    /// <summary>An insert has no old row, and a delete has no new one.</summary>
    public sealed record RowChange(PublishedTable Table, EncodedRecord? Before, EncodedRecord? After) : DecodedEvent;

    public sealed record Commit : DecodedEvent;

    /// <summary>The decoder has nothing to send yet. It lets the caller attend to its client.</summary>
    /// <param name="WaitsAfter">The log position after which it needs another entry, or null if it can continue.</param>
    public sealed record Pause(double? WaitsAfter = null) : DecodedEvent;
}
