using System.Globalization;

namespace Harper.Core.Transactions;

/// <summary>
/// The limits of one transaction (<c>harper.commit.max-transaction-*</c>). All checks use this type, so that they refuse with the same words.
/// </summary>
public readonly record struct TransactionBounds(int MaxRecords, long MaxBytes)
{
    internal const string Advice = "send the records in several requests, or load them as CSV";

    /// <summary>Why the transaction is too large; null when it is not.</summary>
    public string? Refusal(long records, long bytes) =>
        records > MaxRecords ? Refusal($"{MaxRecords.ToString("N0", CultureInfo.InvariantCulture)} records")
        : bytes > MaxBytes ? Refusal($"{MaxBytes >> 20} MiB of encoded records")
        : null;

    public static string Refusal(string bound) => $"A transaction holds at most {bound}: {Advice}";
}
