using System.Numerics;
using System.Text;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>How far a sequence has counted. It is a row of <see cref="HiddenTables.Sequences"/>, and a sequence without one stands at its start.</summary>
/// <param name="IsGiven">False: <paramref name="Last"/> is still to come.</param>
internal readonly record struct SequenceCounter(long Last, bool IsGiven)
{
    private const string LastName = "last", GivenName = "given", CountName = "draws", SequenceName = "sequence";

    public static RecordKey KeyOf(SequenceDeclaration sequence) => KeyCodec.FromText(sequence.Id);

    /// <param name="row">Null: the sequence has none.</param>
    public static SequenceCounter Of(SequenceDeclaration sequence, EncodedRecord? row) => row is not { } record
        ? new(sequence.RestartsWith ?? sequence.Start, IsGiven: false)
        : new(WholeIn(record, LastName), new ValueReader(StoredValues.In(record, GivenName).Span).ReadBoolean());

    /// <summary>The counter as a node has it.</summary>
    public static SequenceCounter In(IReadView view, SequenceDeclaration sequence) => Of(sequence, RowIn(view, sequence));

    public static EncodedRecord? RowIn(IReadView view, SequenceDeclaration sequence) =>
        view.Catalog.FindStored(HiddenTables.Sequences) is { } table && view.TryRead(table, KeyOf(sequence), out var row) ? row.Record : null;

    public static byte[] Encode(BigInteger whole)
    {
        var encoded = new RecordBuffer(16);
        TypedValue.Whole(whole, encoded);
        return encoded.Written.ToArray();
    }

    /// <summary>Asks the leader to move the counter on by so many values. It names the options, which its transaction may have changed.</summary>
    public static LocalWrite Drawing(SequenceDeclaration sequence, int count)
    {
        var record = new RecordBuilder(new ShapeCache(1));
        record.SetNumber(CountName, count);
        record.SetText(SequenceName, sequence.ToText());
        return new LocalWrite(HiddenTables.Sequences, KeyOf(sequence), WriteMode.Put, record.Build());
    }

    /// <summary>What a write of <see cref="Drawing"/> asks for; null: it is another write.</summary>
    public static (SequenceDeclaration Sequence, int Count)? Asked(in EncodedRecord write) =>
        StoredValues.In(write, SequenceName) is { IsEmpty: false } text
            ? ((SequenceDeclaration)Declaration.Parse(Encoding.UTF8.GetString(new ValueReader(text.Span).ReadText())), (int)WholeIn(write, CountName))
            : null;

    public static OperationError Exhausted(SequenceDeclaration sequence) => new(
        400,
        $"nextval: reached {(sequence.Increment > 0 ? "maximum" : "minimum")} value of sequence \"{sequence.Name}\" "
        + FormattableString.Invariant($"({(sequence.Increment > 0 ? sequence.Most : sequence.Least)})"))
    { Sql = ("2200H", null) };

    /// <summary>The counter after each further value, until the sequence has none left.</summary>
    public IEnumerable<SequenceCounter> Following(SequenceDeclaration sequence)
    {
        for (var next = IsGiven ? (Int128)Last + sequence.Increment : Last; ; next += sequence.Increment)
        {
            if (next > sequence.Most || next < sequence.Least)
            {
                if (!sequence.Cycles) yield break;
                next = sequence.Increment > 0 ? sequence.Least : sequence.Most;
            }

            yield return new SequenceCounter((long)next, IsGiven: true);
        }
    }

    public EncodedRecord ToRecord(SequenceDeclaration sequence, ShapeCache shapes)
    {
        var record = new RecordBuilder(shapes);
        record.SetText(HiddenTables.Key, sequence.Id);
        record.Set(LastName, Encode(Last));
        record.SetBoolean(GivenName, IsGiven);
        return record.Build();
    }

    public LocalWrite ToWrite(SequenceDeclaration sequence) =>
        new(HiddenTables.Sequences, KeyOf(sequence), WriteMode.Put, ToRecord(sequence, new ShapeCache(1)));

    /// <summary>Holds while this is the stored counter.</summary>
    public WriteCondition ToCondition(SequenceDeclaration sequence) =>
        WriteCondition.AsRead(RecordTag.Of(ToRecord(sequence, new ShapeCache(1)), [LastName, GivenName]), [LastName, GivenName]);

    public static long WholeIn(in EncodedRecord record, string name)
    {
        var reader = new ValueReader(StoredValues.In(record, name).Span);
        return reader.Kind == ValueKind.BigInteger ? (long)reader.ReadBigInteger() : (long)reader.ReadNumber();
    }
}
