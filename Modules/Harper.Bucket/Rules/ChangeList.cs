using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Journal;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Buckets;

/// <summary>Entries of the log and of the journal of one database, in the order in which they were committed.</summary>
internal sealed class ChangeList
{
    private const byte OfLog = 1, OfJournal = 2;
    private const int KindMask = 7, MarkShift = 3, Stub = 0x40, Expires = 0x80;

    private readonly ByteBuilder _body = new();
    private NameList _names = new();

    public int Length => _body.Length;

    /// <summary>Of each pair, one is null.</summary>
    public static IEnumerable<(LoggedTransaction? Logged, JournalEntry? Journal)> Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        for (var names = NameList.Read(ref from); !from.AtEnd;)
            yield return from.Byte() == OfLog ? (ReadTransaction(ref from, names), null) : (null, JournalEntry.Read(from.Counted()));
    }

    public void Clear()
    {
        _body.Clear();
        _names = new NameList();
    }

    public void Add(JournalEntry entry) => _body.Byte(OfJournal).Number(entry.Bytes.Length).Bytes(entry.Bytes.Span);

    public void Add(LoggedTransaction entry)
    {
        _body.Byte(OfLog).Double(entry.Position).Double(entry.Stamp.Version).Number(_names.OriginId(entry.Stamp.Origin)).Double(entry.Previous);
        _body.Number(_names.IdOf(entry.User)).Number(entry.Changes.Length);
        foreach (ref readonly var logged in entry.Changes.AsSpan())
        {
            var change = logged.Change;
            var omitsValue = logged.IsStub && !logged.IsSupersededCommitOf(entry.Stamp);
            var value = omitsValue || change.Kind == ChangeKind.Delete ? EncodedRecord.Empty : change.Value;
            _body.Byte((byte)((int)change.Kind | (ExpiryMark.Of(change) << MarkShift) | (logged.IsStub ? Stub : 0) | (change.ExpiresAt is null ? 0 : Expires)));
            _body.Byte((byte)logged.Held).Byte((byte)change.Operation).Number(_names.IdOf(change.Table.Value)).Number(change.Key.Length).Bytes(change.Key.Span);
            _body.Number(_names.ShapeId(value.Shape)).Number(value.Values.Length).Bytes(value.Values.Span);
            if (change.ExpiresAt is { } expires) _body.Double(expires);
        }
    }

    public ReadOnlyMemory<byte> AppendTo(ByteBuilder whole)
    {
        var start = whole.Length;
        _names.Write(whole);
        return whole.Bytes(_body.Written).WrittenMemory[start..];
    }

    private static LoggedTransaction ReadTransaction(ref StoredReader from, NameList names)
    {
        var (position, stamp, previous, user) = (from.Double(), new Stamp(from.Double(), names.Origin(from.Number())), from.Double(), names[from.Number()]);
        var changes = ImmutableArray.CreateBuilder<LoggedChange>(from.Count());
        var bytes = 0;
        while (changes.Count < changes.Capacity)
        {
            var (flags, held, operation) = (from.Byte(), (HeldKind)from.Byte(), (OriginatingOperation)from.Byte());
            var (table, key) = (new TableName(names[from.Number()]!), new RecordKey(from.Counted()));
            var value = new EncodedRecord(names.Shape(from.Number()), from.Counted());
            var change = new Change(table, key, (ChangeKind)(flags & KindMask), value, (flags & Expires) == 0 ? null : from.Double(), operation);
            bytes += value.Values.Length;
            var isStub = (flags & Stub) != 0;
            var isPassedOn = isStub && AgreedOrigin.Is(stamp.Origin) && (change.Kind == ChangeKind.Delete || value.Shape.Count > 0);
            changes.Add(new LoggedChange(ExpiryMark.On(change, flags >> MarkShift), isStub, held) { IsPassedOn = isPassedOn });
        }

        return new LoggedTransaction(position, stamp, previous, user, changes.MoveToImmutable()) { Bytes = bytes };
    }
}
