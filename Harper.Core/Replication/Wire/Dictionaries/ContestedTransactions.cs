using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Wire.Dictionaries;

/// <summary>
/// Finds the transactions that an original may lose. An original writes a transaction of less than a hundred records under one condition for each record: that
/// it is still the version that the original read. But it looks at the outcome of the first condition only. If any other record has changed meanwhile, by the
/// transaction before or by one of its clients, it writes nothing of the transaction and reports nothing. A record that is sent alone has one condition only,
/// and the original tries again until that holds.
/// </summary>
/// <remarks>Not safe for two threads at once.</remarks>
public sealed class ContestedTransactions
{
    /// <summary>For a transaction of so many records or more an original sets no conditions.</summary>
    public const int Unconditioned = 100;

    /// <summary>
    /// More changes than an original can be writing at one time. It takes in 150 before it waits for its disk, and what one read of its socket brings.
    /// </summary>
    private const int UnderWay = 2_048;

    /// <summary>For so many milliseconds, and up to twice as long, a record counts as just written by another node or client.</summary>
    private const long TakenMs = 10_000;

    private readonly RecentKeys _sent = new();
    private readonly RecentKeys _taken = new();
    private int _count;
    private long _turnedAt;
    private long? _copiedAt;
    private bool _copies;

    /// <summary>
    /// Notes that a transaction goes to the original. Returns true when the original may still be writing one of its records, so that it could lose the
    /// transaction.
    /// </summary>
    public bool Sends(LoggedTransaction transaction)
    {
        var isContested = transaction.Changes.Count(static change => change.IsTaken) is > 1 and < Unconditioned && (_sent.HasOneOf(transaction) || _taken.HasOneOf(transaction));
        _sent.Add(transaction);
        Count();
        return isContested && !IsOfOneRecord(transaction);
    }

    /// <summary>Notes that a row of a copy goes to the original, which does not confirm such rows one by one.</summary>
    public void SendsCopied(in Change change)
    {
        _sent.Add(change);
        _copies = true;
        Count();
    }

    /// <summary>Notes a transaction that another node wrote, possibly the original itself.</summary>
    public void Taken(LoggedTransaction transaction) => _taken.Add(transaction);

    /// <summary>Forgets records that the original has finished writing. To be called before each stretch of changes.</summary>
    /// <param name="settled">Everything sent is confirmed.</param>
    /// <param name="now">Milliseconds of any clock.</param>
    public void Passes(bool settled, long now)
    {
        if (_copies) (_copies, _copiedAt) = (false, now);
        if (settled && _count > 0 && !(now - _copiedAt < TakenMs))
        {
            _sent.Turn();
            _sent.Turn();
            _count = 0;
        }

        if (now - _turnedAt < TakenMs) return;
        if (now - _turnedAt >= 2 * TakenMs) _taken.Turn();
        _taken.Turn();
        _turnedAt = now;
    }

    /// <summary>Messages to one record all have the same condition, so the first speaks for the others.</summary>
    private static bool IsOfOneRecord(LoggedTransaction transaction) =>
        transaction.Changes[0].Change is var first && transaction.Changes.All(logged => logged.Change.Table == first.Table && logged.Change.Key == first.Key);

    private void Count()
    {
        if (++_count % UnderWay == 0) _sent.Turn();
    }
}
