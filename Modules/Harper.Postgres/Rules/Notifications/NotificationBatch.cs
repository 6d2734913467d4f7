using Harper.Core.Messages;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The notifications of one transaction. They are logged as one message to a hidden table that release 0.3.0 already has, so its nodes
/// commit and relay them (ADR 56).
/// </summary>
internal sealed record NotificationBatch(int ProcessId, IReadOnlyList<Notification> Items)
{
    private const string ContentType = "application/x-postgres-notify";

    /// <summary>The encoded batch of a transaction, or null if it has sent no notification.</summary>
    public static byte[]? FindIn(LoggedTransaction transaction)
    {
        foreach (ref readonly var logged in transaction.Changes.AsSpan())
        {
            if (!logged.IsMessage || logged.Change.Table != HiddenTables.Sequences) continue;
            if (Message.TryReadBytes(logged.Change.Value, out var type, out var bytes) && type == ContentType) return bytes.ToArray();
        }

        return null;
    }

    public static NotificationBatch Decode(ReadOnlySpan<byte> bytes)
    {
        var parser = new ByteParser(bytes);
        var processId = (int)parser.UInt32();
        List<Notification> items = [];
        while (parser.Left > 0) items.Add(new Notification(parser.Name(), parser.Name()));
        return new NotificationBatch(processId, items);
    }

    public LocalWrite ToWrite()
    {
        var bytes = new ByteBuilder().UInt32((uint)ProcessId);
        foreach (var (channel, payload) in Items) bytes.Text(channel).Text(payload);
        return new LocalWrite(HiddenTables.Sequences, Message.TableKey, WriteMode.Publish, Message.RecordOf(bytes.Written, ContentType));
    }
}
