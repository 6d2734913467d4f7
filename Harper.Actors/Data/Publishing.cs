using Harper.Actors.Databases;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Transactions;

namespace Harper.Actors.Data;

/// <summary>
/// Adds messages to the transaction of a session. The table was opened with the right to update, which the role needs for each attribute of a payload too.
/// Without a key a message goes to the table itself.
/// </summary>
internal static class Publishing
{
    /// <param name="json">Any JSON value.</param>
    /// <param name="properties">See <see cref="Message.Properties"/>.</param>
    public static void Publish(this DataSession session, TableAccess table, KeyName? key, ReadOnlyMemory<byte> json, ReadOnlySpan<byte> properties = default)
    {
        var write = MessageEncoder.Of(table.Definition).Encode(key?.Key ?? Message.TableKey, json, properties);
        if (table.Permission.Attributes is not null && Message.Of(write.Value).IsBare)
            throw OperationError.Forbidden("The role may write only some attributes of the table, so its messages must be objects");
        session.CheckAttributes(table, WriteMode.Publish, json);
        Add(session, table, write);
    }

    public static void PublishBytes(
        this DataSession session, TableAccess table, KeyName? key, ReadOnlySpan<byte> bytes, string contentType = Message.OctetStream,
        ReadOnlySpan<byte> properties = default)
    {
        if (table.Permission.Attributes is not null) session.CheckAttributes(table, WriteMode.Publish, MessageEncoder.JsonOf([], contentType));
        Add(session, table, MessageEncoder.Of(table.Definition).Encode(key?.Key ?? Message.TableKey, bytes, contentType, properties));
    }

    /// <summary>Puts the record that retains bytes.</summary>
    public static RecordKey PutBytes(
        this DataSession session, TableAccess table, KeyName key, ReadOnlySpan<byte> bytes, string contentType = Message.OctetStream,
        WriteCondition? condition = null) => session.Write(table, WriteMode.Put, key, MessageEncoder.JsonOf(bytes, contentType), condition);

    /// <summary>Gives properties to the put or delete of this key that was added last.</summary>
    public static void Annotate(this DataSession session, TableAccess table, KeyName key, ReadOnlySpan<byte> properties) =>
        Add(session, table, Message.NoteOn(table.Definition.Name, key.Key, properties));

    private static void Add(DataSession session, TableAccess table, in LocalWrite write)
    {
        DatabaseLookup.RefuseSystem(table.DatabaseName);
        session.WritesTo(table).Add(write);
    }
}
