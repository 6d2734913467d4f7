using Harper.Core.Commit;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;

namespace Harper.Core.Mending;

/// <summary>Reads the log of a damaged database, and skips the entries that are unreadable.</summary>
internal static class ReadableLog
{
    private const int StretchBytes = 4 << 20;

    public static IEnumerable<LoggedTransaction> Transactions(DatabaseState state)
    {
        var log = new LogScan(state);
        var (after, bytes) = (0d, StretchBytes);
        while (true)
        {
            LogStretch stretch;
            try
            {
                stretch = log.Read(after, double.MaxValue, bytes);
            }
            catch (Exception unreadable) when (unreadable is StoreException or InvalidDataException)
            {
                // Reads entry by entry up to the unreadable one, and then skips that one.
                if (bytes == 1)
                {
                    after = FirstAfter(state, after);
                    bytes = StretchBytes;
                }
                else bytes = 1;
                continue;
            }

            if (stretch.ReadThrough <= after) yield break;
            foreach (var transaction in stretch.Transactions) yield return transaction;
            after = stretch.ReadThrough;
        }
    }

    private static double FirstAfter(DatabaseState state, double after)
    {
        using var cursor = state.Store.Cursor(Family.Log);
        var start = new ByteBuilder(8).Double(Math.BitIncrement(after));
        for (cursor.Seek(start.Written); cursor.Valid && !StoreKeys.IsFirstPart(cursor.Key); cursor.Next())
        {
        }

        return cursor.Valid ? StoreKeys.PositionOf(cursor.Key) : double.MaxValue;
    }
}
