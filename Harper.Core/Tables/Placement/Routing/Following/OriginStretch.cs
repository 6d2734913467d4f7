using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Routing.Following;

/// <summary>Asks a node what its log has of one origin's changes and messages to a table.</summary>
/// <param name="After">A version of the origin, as is <paramref name="Until"/>.</param>
internal sealed record OriginQuestion(NodeName Origin, double After, double Until = double.PositiveInfinity)
{
    /// <summary>The log has nothing of the answer up to this position.</summary>
    public double From { get; init; }

    /// <summary>The node keeps the question for some seconds, until it has something to say.</summary>
    public bool Waits { get; init; }

    /// <summary>Every change comes with its values, however large its transaction is.</summary>
    public bool NeedsValues { get; init; }

    /// <summary>Every change comes with its time of expiry, because another node will store it.</summary>
    public bool NeedsTimes { get; init; }

    public static OriginQuestion Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var question = new OriginQuestion(new NodeName(from.Text()), from.Double(), from.Double());
        return question with { From = from.Double(), Waits = from.Byte() != 0, NeedsValues = from.Byte() != 0, NeedsTimes = !from.AtEnd };
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>(64);
        var to = new StoredWriter(bytes);
        to.Text(Origin.Value);
        to.Double(After);
        to.Double(Until);
        to.Double(From);
        to.Number(Waits ? 1 : 0);
        to.Number(NeedsValues ? 1 : 0);
        if (NeedsTimes) to.Number(1);
        return bytes.WrittenMemory;
    }
}

/// <summary>The transactions of one origin in its order, each with only the changes and messages of one table, and without a position.</summary>
/// <param name="Through">The version up to which they are all that the log has.</param>
internal sealed record OriginStretch(ImmutableArray<LoggedTransaction> Transactions, double Through)
{
    /// <summary>Beyond so many bytes a change travels as an empty patch, which subscribers are told as the record is now.</summary>
    private const int MaxValueBytes = 8 << 20;

    private const int HasShape = 1, HasTime = 2;

    public bool HasMore { get; init; }

    /// <summary>The log does not reach back to what was asked for.</summary>
    public bool IsShort { get; init; }

    /// <summary>The origin did not answer, so only its return can tell whether the logs of the others had all. Not sent.</summary>
    public bool IsSecondHand { get; init; }

    /// <summary>See <see cref="OriginQuestion.From"/>: for the next question to the same node.</summary>
    public double From { get; init; }

    /// <summary>The last commit that changed the table's records on that node without the log.</summary>
    public double Unlogged { get; init; }

    /// <summary>For each node, the version of the origin that it must have before it has its share of these changes.</summary>
    public ImmutableDictionary<NodeName, double> Owed { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    public int Changes => Transactions.Sum(transaction => transaction.Changes.Length);

    /// <summary>Puts together what the logs of several nodes have, each of which has only its share.</summary>
    /// <param name="awaitsAll">It ends where the node ends that has heard least of the origin. Otherwise it ends with the one that has heard most.</param>
    public static OriginStretch Unite(IReadOnlyCollection<OriginStretch> parts, bool awaitsAll)
    {
        var cut = parts.Where(part => awaitsAll || part.HasMore).Select(part => part.Through).DefaultIfEmpty(parts.Max(part => part.Through)).Min();
        var united = parts.SelectMany(part => part.Transactions).Where(transaction => transaction.Stamp.Version <= cut)
            .GroupBy(transaction => transaction.Stamp).OrderBy(same => same.Key).Select(same => same.Aggregate(Unite));
        return new([.. united], cut) { HasMore = parts.Any(part => part.HasMore && part.Through == cut), IsShort = parts.Any(part => part.IsShort) };
    }

    /// <summary>An entry that only moves a reader's place.</summary>
    public static LoggedTransaction Mark(NodeName origin, double version) => new(0, new Stamp(version, origin), 0, null, []);

    public static OriginStretch Read(ReadOnlyMemory<byte> bytes, NodeName origin, TableName table)
    {
        var from = new StoredReader(bytes);
        var head = new OriginStretch([], from.Double()) { From = from.Double(), Unlogged = from.Double() };
        head = head with { HasMore = from.Byte() != 0, IsShort = from.Byte() != 0 };
        var (owed, shape, transactions) = (head.Owed, Shape.Empty, ImmutableArray.CreateBuilder<LoggedTransaction>());
        for (var left = from.Count(); left > 0; left--) owed = owed.SetItem(new NodeName(from.Text()), from.Double());
        while (!from.AtEnd)
        {
            var (version, user, changes, size) = (from.Double(), from.Text(), new LoggedChange[from.Count()], 64);
            for (var i = 0; i < changes.Length; i++)
            {
                var (kind, operation, key) = ((ChangeKind)from.Byte(), (OriginatingOperation)from.Byte(), new RecordKey(from.Counted().ToArray()));
                var flags = from.Byte();
                if ((flags & HasShape) != 0) shape = ReadShape(ref from);
                var values = from.Counted().ToArray();
                ValueLength.Check(values, shape.Count);
                var change = new Change(table, key, kind, new EncodedRecord(shape, values), null, operation);
                if ((flags & HasTime) != 0) change = change.Expiring(from.Double() is var at && !double.IsNaN(at) ? at : null, (ExpirySource)from.Byte());
                changes[i] = new LoggedChange(change, IsStub: false);
                size += key.Length + values.Length + 128;
            }

            transactions.Add(new LoggedTransaction(0, new Stamp(version, origin), 0, user.Length == 0 ? null : user, [.. changes]) { Bytes = size });
        }

        return head with { Transactions = transactions.DrainToImmutable(), Owed = owed };
    }

    public ReadOnlyMemory<byte> Write(OriginQuestion question)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        var shape = Shape.Empty;
        to.Double(Through);
        to.Double(From);
        to.Double(Unlogged);
        to.Number(HasMore ? 1 : 0);
        to.Number(IsShort ? 1 : 0);
        to.Number(Owed.Count);
        foreach (var (node, version) in Owed)
        {
            to.Text(node.Value);
            to.Double(version);
        }

        foreach (var transaction in Transactions)
        {
            to.Double(transaction.Stamp.Version);
            to.Text(transaction.User ?? "");
            to.Number(transaction.Changes.Length);
            foreach (var logged in transaction.Changes)
            {
                var change = logged.Change;
                if (bytes.WrittenCount > MaxValueBytes && !question.NeedsValues && change.Kind is ChangeKind.Put or ChangeKind.Patch)
                    change = change with { Kind = ChangeKind.Patch, Value = EncodedRecord.Empty };
                to.Byte((byte)change.Kind);
                to.Byte((byte)change.Operation);
                to.Counted(change.Key.Span);
                var isOther = !shape.Equals(change.Value.Shape);
                var hasTime = question.NeedsTimes && change.IsExpiryFixed;
                to.Number((isOther ? HasShape : 0) | (hasTime ? HasTime : 0));
                if (isOther) WriteShape(to, shape = change.Value.Shape);
                to.Counted(change.Value.Values.Span);
                if (!hasTime) continue;
                to.Double(change.ExpiresAt ?? double.NaN);
                to.Byte((byte)change.ExpirySource);
            }
        }

        return bytes.WrittenMemory;
    }

    /// <summary>Every log has the messages of a transaction, but a note only with its write.</summary>
    private static LoggedTransaction Unite(LoggedTransaction first, LoggedTransaction other)
    {
        var known = first.Changes.Where(logged => !logged.IsMessage).Select(logged => logged.Change.Key).ToHashSet();
        var further = other.Changes.Where(logged => !known.Contains(logged.Change.Key) && !logged.IsPublished);
        return first with { Changes = [.. first.Changes, .. further], Bytes = first.Bytes + other.Bytes };
    }

    private static void WriteShape(StoredWriter to, Shape shape)
    {
        to.Number(shape.Count);
        foreach (var name in shape.Names) to.Text(name);
    }

    private static Shape ReadShape(ref StoredReader from)
    {
        var names = new string[from.Count()];
        for (var i = 0; i < names.Length; i++) names[i] = from.Text();
        return new Shape([.. names]);
    }
}
