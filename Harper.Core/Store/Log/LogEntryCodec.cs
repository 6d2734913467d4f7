using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.TransactionLog;

/// <summary>
/// The stored form of a transaction in the log. Origins, tables and shapes are written as the numbers that the store gave them, values as they came.
/// <code>
/// format, origin, version, previous, user, count, then per change:
/// kind and flags, table, key length, key, [why it is held, [recipients], [note]], [expires at], [operation],
/// and unless it is a delete or a bare stub: shape, value length, values, [row images]
/// at the end the marks of expiry: one for all changes, or one for each; version 0.1.0 wrote none
/// </code>
/// </summary>
internal static class LogEntryCodec
{
    private const byte Format = 1;
    private const byte KindMask = 0x07, Stub = 0x08, Expires = 0x10, HasOperation = 0x20, HasValue = 0x40, IsHeld = 0x80;

    /// <summary>A bit of the byte that says why a change is held. Only a database with routed tables has it.</summary>
    private const byte HasRecipients = 0x80;

    /// <summary>A bit of the same byte. Only a database with a filter on rows has it.</summary>
    private const byte HasNote = 0x40;

    /// <summary>A bit of the same byte. Only a database with a publication has it.</summary>
    private const byte HasImages = 0x20;

    public static void Write(LogEntryWriter entry, LoggedTransaction transaction, Func<TableName, LogTable> table, OriginTable origins)
    {
        var to = entry.Open;
        to.Byte(Format).Number(origins.Id(transaction.Stamp.Origin)).Double(transaction.Stamp.Version).Double(transaction.Previous);
        to.Text(transaction.User).Number(transaction.Changes.Length);
        TableName lastName = default;
        LogTable last = default;
        var (mark, areAlike) = (transaction.Changes.IsEmpty ? 0 : ExpiryMark.Of(transaction.Changes[0].Change), true);
        foreach (ref readonly var logged in transaction.Changes.AsSpan())
        {
            if (!ReferenceEquals(logged.Change.Table.Value, lastName.Value)) (lastName, last) = (logged.Change.Table, table(logged.Change.Table));
            Write(entry, in logged, in last, origins);
            areAlike &= ExpiryMark.Of(logged.Change) == mark;
        }

        foreach (ref readonly var logged in transaction.Changes.AsSpan())
        {
            entry.Open.Byte((byte)ExpiryMark.Of(logged.Change));
            entry.Passed();
            if (areAlike) break;
        }
    }

    public static LoggedTransaction Read(double position, ReadOnlyMemory<byte> entry, Func<int, LogTable> table, OriginTable origins)
    {
        var parser = new ByteParser(entry.Span);
        if (parser.Byte() != Format) throw new StoreException(StoreFault.UnknownFormat, "the log holds an entry of a later version of this program");
        var origin = origins.Name((int)parser.Number());
        var version = parser.Double();
        var previous = parser.Double();
        var user = parser.Text();
        var count = parser.Count();
        var changes = ImmutableArray.CreateBuilder<LoggedChange>(count);
        var lastId = -1;
        LogTable last = default;
        for (var i = 0; i < count; i++) changes.Add(ReadChange(entry, ref parser, table, origins, version, ref lastId, ref last));
        var marks = parser.Bytes(parser.Left);
        for (var i = 0; i < count && !marks.IsEmpty; i++)
            changes[i] = changes[i] with { Change = ExpiryMark.On(changes[i].Change, marks[Math.Min(i, marks.Length - 1)]) };
        return new LoggedTransaction(position, new Stamp(version, origin), previous, user, changes.MoveToImmutable()) { Bytes = entry.Length };
    }

    /// <summary>Reads only the stamp, which is all that trimming needs to raise the floor.</summary>
    public static Stamp ReadStamp(ReadOnlySpan<byte> entry, OriginTable origins)
    {
        var parser = new ByteParser(entry);
        if (parser.Byte() != Format) throw new StoreException(StoreFault.UnknownFormat, "the log holds an entry of a later version of this program");
        var origin = origins.Name((int)parser.Number());
        return new Stamp(parser.Double(), origin);
    }

    private static void Write(LogEntryWriter entry, in LoggedChange logged, in LogTable table, OriginTable origins)
    {
        var to = entry.Open;
        var change = logged.Change;
        var hasValue = logged.IsPassedOn || (!logged.IsStub && change.Kind != ChangeKind.Delete);
        var isHeld = logged.Held != HeldKind.None || logged.StoresRecipients || logged.Note is not null || logged.Images is not null;
        to.Byte((byte)((byte)change.Kind | (logged.IsStub ? Stub : 0) | (change.ExpiresAt is null ? 0 : Expires)
            | (change.Operation == OriginatingOperation.None ? 0 : HasOperation) | (hasValue ? HasValue : 0) | (isHeld ? IsHeld : 0)));
        to.Number(table.Id).Number(change.Key.Length).Bytes(change.Key.Span);
        if (isHeld)
        {
            var parts = (logged.StoresRecipients ? HasRecipients : 0) | (logged.Note is null ? 0 : HasNote) | (logged.Images is null ? 0 : HasImages);
            to.Byte((byte)((byte)logged.Held | parts));
        }

        if (logged.StoresRecipients)
        {
            to.Number(logged.Recipients.Length);
            foreach (var node in logged.Recipients) to.Number(origins.Id(node));
        }

        logged.Note?.Write(to);
        if (change.ExpiresAt is { } expires) to.Double(expires);
        if (change.Operation != OriginatingOperation.None) to.Byte((byte)change.Operation);
        if (hasValue)
        {
            WriteShape(to, change.Value.Shape, table.Shapes);
            to.Number(change.Value.Values.Length);
            entry.Bytes(change.Value.Values.Span);
        }
        else entry.Passed();

        if (isHeld && logged.Images is { } images) RowImageCodec.Write(entry, images, hasValue ? change.Value : EncodedRecord.Empty, table.Shapes);
    }

    private static LoggedChange ReadChange(
        ReadOnlyMemory<byte> entry, ref ByteParser parser, Func<int, LogTable> tables, OriginTable origins, double version, ref int lastId,
        ref LogTable last)
    {
        var flags = parser.Byte();
        var id = (int)parser.Number();
        if (id != lastId) (lastId, last) = (id, tables(id).At(version));
        var key = new RecordKey(Memory(entry, ref parser));
        var held = (flags & IsHeld) != 0 ? parser.Byte() : 0;
        var recipients = (held & HasRecipients) != 0 ? ReadNodes(ref parser, origins) : default;
        var note = (held & HasNote) != 0 ? Edges.RowNote.Read(ref parser) : null;
        double? expires = (flags & Expires) != 0 ? parser.Double() : null;
        var operation = (flags & HasOperation) != 0 ? (OriginatingOperation)parser.Byte() : OriginatingOperation.None;
        var value = EncodedRecord.Empty;
        if ((flags & HasValue) != 0)
        {
            var shape = ReadShape(ref parser, last.Shapes);
            value = new EncodedRecord(shape, Memory(entry, ref parser));
        }

        var kind = (HeldKind)(held & ~(HasRecipients | HasNote | HasImages));
        return new LoggedChange(new Change(last.Name, key, (ChangeKind)(flags & KindMask), value, expires, operation), (flags & Stub) != 0, kind)
        {
            Note = note,
            Images = (held & HasImages) != 0 ? RowImageCodec.Read(entry, ref parser, value, last.Shapes) : null,
            Recipients = recipients,
            StoresRecipients = !recipients.IsDefault,
            IsPassedOn = (flags & (Stub | HasValue)) == (Stub | HasValue),
        };
    }

    private static ImmutableArray<NodeName> ReadNodes(ref ByteParser parser, OriginTable origins)
    {
        var nodes = ImmutableArray.CreateBuilder<NodeName>(parser.Count());
        while (nodes.Count < nodes.Capacity) nodes.Add(origins.Name((int)parser.Number()));
        return nodes.MoveToImmutable();
    }

    internal static ReadOnlyMemory<byte> Memory(ReadOnlyMemory<byte> entry, ref ByteParser parser)
    {
        var length = (int)parser.Number();
        var start = parser.Position;
        parser.Bytes(length);
        return entry.Slice(start, length);
    }

    internal static void WriteShape(ByteBuilder to, Shape shape, IRowDictionary? shapes)
    {
        var id = shape.Count == 0 || shapes is null ? 0 : shapes.ShapeId(shape);
        to.Number(id);
        if (id != 0) return;
        to.Number(shape.Count);
        foreach (var name in shape.Names) to.Text(name);
    }

    internal static Shape ReadShape(ref ByteParser parser, IRowDictionary? shapes)
    {
        var id = (int)parser.Number();
        if (id != 0) return shapes?.Shape(id) ?? throw new StoreException(StoreFault.Corrupt, "a record's shape stands as a number where nothing says what it means");
        var count = parser.Count();
        if (count == 0) return Shape.Empty;
        var names = ImmutableArray.CreateBuilder<string>(count);
        for (var i = 0; i < count; i++) names.Add(parser.Name());
        return new Shape(names.MoveToImmutable());
    }
}

/// <summary>A table as the log knows it. A table that was dropped is still known while entries of the log mention it.</summary>
internal readonly record struct LogTable(int Id, TableName Name, IRowDictionary Shapes)
{
    /// <summary>Null: the table has had no other name.</summary>
    private Schema.TableLife? Swapped { get; init; }

    public static LogTable Of(Schema.TableDefinition table, IRowDictionary shapes) =>
        new(table.Id, table.Name, shapes) { Swapped = table.Declaration?.Life is ({ Stage: not null } or { Renames: not null }) and var life ? life : null };

    /// <inheritdoc cref="Schema.TableLife.NameAt"/>
    public LogTable At(double version) => Swapped is { } life ? this with { Name = new TableName(life.NameAt(version)) } : this;
}
