using System.Text;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>The row of a <see cref="LocalSequence"/>, and how the leader changes it. Its counter is at the end of all reserved ranges.</summary>
/// <param name="Epoch">The id of the first reservation, or null before it. Overwriting the counter removes it, and so invalidates all ranges.</param>
/// <param name="Floor">Set by the latest <c>setval</c> that concerned all nodes.</param>
internal readonly record struct SequenceAllocation(SequenceCounter Counter, string? Epoch, SequenceFloor? Floor)
{
    private const string EpochName = "epoch", FloorName = "floor", FloorIdName = "floorId", OriginName = "origin";
    private const string RequestName = "request", OptionsName = "options", ReservesName = "reserves";
    private const int LostFraction = 16, MinLostRanges = 2, MaxLostRanges = 1000;

    /// <summary>That of the Raft commits at the last reservation. It changes whenever commits may have been lost, as when the voters are restored.</summary>
    public string? Origin { get; init; }

    public static SequenceAllocation In(IReadView view, SequenceDeclaration sequence) => Of(sequence, SequenceCounter.RowIn(view, sequence));

    public static SequenceAllocation Of(SequenceDeclaration sequence, EncodedRecord? row)
    {
        var record = row ?? EncodedRecord.Empty;
        var floor = TextIn(record, FloorIdName) is { } id ? new SequenceFloor(id, SequenceCounter.WholeIn(record, FloorName)) : null;
        return new(SequenceCounter.Of(sequence, row), TextIn(record, EpochName), floor) { Origin = TextIn(record, OriginName) };
    }

    /// <summary>Asks the leader for <see cref="Reserve"/>.</summary>
    public static LocalWrite Reserving(SequenceDeclaration sequence, long count, string requestId)
    {
        var record = new RecordBuilder(new ShapeCache(1));
        record.SetNumber(ReservesName, count);
        return Request(record, sequence, requestId);
    }

    /// <summary>Asks the leader for <see cref="Set"/>.</summary>
    public static LocalWrite Setting(SequenceDeclaration sequence, SequenceCounter counter, string requestId)
    {
        var record = new RecordBuilder(new ShapeCache(1));
        record.AddAll(counter.ToRecord(sequence, new ShapeCache(1)));
        return Request(record, sequence, requestId);
    }

    public static bool IsReservation(in LocalWrite write) =>
        write.Table == HiddenTables.Sequences && write.Mode == WriteMode.Put && write.Value.Shape.IndexOf(ReservesName) >= 0;

    /// <summary>Evaluates one of those requests on the leader. Returns null for any other write.</summary>
    public static (SequenceCounter Before, EncodedRecord Row)? Evaluate(EncodedRecord write, EncodedRecord? row, string origin, ShapeCache shapes)
    {
        if (TextIn(write, RequestName) is not { } id) return null;
        var sequence = (SequenceDeclaration)Declaration.Parse(TextIn(write, OptionsName)!);
        var before = Of(sequence, row);
        if (write.Shape.IndexOf(ReservesName) < 0)
            return (before.Counter, before.Set(sequence, SequenceCounter.Of(sequence, write), id).ToRecord(sequence, shapes));

        var count = SequenceCounter.WholeIn(write, ReservesName);
        if (before.Origin is { } earlier && earlier != origin) before = before.Reserve(sequence, before.PossiblyLost(sequence, count), id);
        var after = before.Reserve(sequence, count, id) with { Origin = origin };
        return (before.Counter, after.ToRecord(sequence, shapes));
    }

    public SequenceAllocation Reserve(SequenceDeclaration sequence, long count, string requestId)
    {
        if (LocalSequence.Unreserved(sequence, Counter).Take(count) is not { Count: > 0 } range) return this;

        // A sequence that has cycled or changed its direction is back below its floor.
        var keepsFloor = Floor is not null && SequenceRange.IsBeyond(range.First, Floor.Value, sequence.Increment);
        return new(new SequenceCounter(range.Last, IsGiven: true), Epoch ?? requestId, keepsFloor ? Floor : null);
    }

    /// <summary>The counter never moves back into reserved ranges, because their nodes may have used them.</summary>
    public SequenceAllocation Set(SequenceDeclaration sequence, SequenceCounter counter, string requestId)
    {
        if (Epoch is null) return new(counter, null, null);
        var isAhead = SequenceRange.IsBeyond(FloorOf(counter), FloorOf(Counter), sequence.Increment);
        return this with { Counter = isAhead ? counter : Counter, Floor = new SequenceFloor(requestId, FloorOf(counter)) };

        long FloorOf(SequenceCounter one) => long.CreateSaturating((Int128)one.Last + (one.IsGiven ? sequence.Increment : 0) - Math.Sign(sequence.Increment));
    }

    public EncodedRecord ToRecord(SequenceDeclaration sequence, ShapeCache shapes)
    {
        if (Epoch is null) return Counter.ToRecord(sequence, shapes);
        var record = new RecordBuilder(shapes);
        record.AddAll(Counter.ToRecord(sequence, shapes));
        record.SetText(EpochName, Epoch);
        if (Origin is not null) record.SetText(OriginName, Origin);
        if (Floor is null) return record.Build();
        record.SetText(FloorIdName, Floor.Id);
        record.Set(FloorName, SequenceCounter.Encode(Floor.Value));
        return record.Build();
    }

    /// <summary>How many values to skip, because other nodes may still use ranges whose reservations the voters have lost.</summary>
    private long PossiblyLost(SequenceDeclaration sequence, long rangeSize)
    {
        var unreserved = LocalSequence.Unreserved(sequence, Counter).Count;
        return Math.Min(unreserved / 2, Math.Clamp(unreserved / LostFraction, MinLostRanges * rangeSize, MaxLostRanges * rangeSize));
    }

    private static LocalWrite Request(RecordBuilder record, SequenceDeclaration sequence, string id)
    {
        record.SetText(RequestName, id);
        record.SetText(OptionsName, sequence.ToText());
        return new LocalWrite(HiddenTables.Sequences, SequenceCounter.KeyOf(sequence), WriteMode.Put, record.Build());
    }

    private static string? TextIn(in EncodedRecord record, string name) =>
        StoredValues.In(record, name) is { IsEmpty: false } text ? Encoding.UTF8.GetString(new ValueReader(text.Span).ReadText()) : null;
}

/// <summary>Each node discards its values up to this one, once for each id.</summary>
internal sealed record SequenceFloor(string Id, long Value);
