using Harper.Core.Values;

namespace Harper.Core.TransactionLog;

/// <summary>A row before and after a logged change, as this node has merged it. Both are null if the change had no visible effect.</summary>
/// <param name="CommittedAt">If the change resolves a write intent, the version at which its transaction committed. Otherwise 0.</param>
internal sealed record RowImages(EncodedRecord? Before, EncodedRecord? After, double CommittedAt = 0)
{
    public static readonly RowImages None = new(null, null);
}
