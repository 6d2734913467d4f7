using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;

namespace Harper.Core.Routing;

/// <summary>What became of a row that a node was asked to take or to drop.</summary>
internal enum Handling : byte
{
    Refused,

    Done,

    /// <summary>The node has taken a record of a scattered table that it did not hold. Its log has no entry for it, so the asker must look for twins.</summary>
    Arrived,
}

/// <summary>
/// The questions of the slow path and their bytes: each names keys, and may go on with something for each key. For malformed bytes, readers throw
/// <see cref="InvalidDataException"/>.
/// </summary>
internal static class HandOver
{
    /// <summary>The fingerprints of the rows that are on the node's disk. A passing row counts as none.</summary>
    public const byte Prints = 20;

    /// <summary>Those rows themselves.</summary>
    public const byte Rows = 21;

    /// <summary>Brings rows. The answer says which of them are on the node's disk now.</summary>
    public const byte Take = 22;

    /// <summary>Brings the fingerprints of rows that the node shall drop, because their holders have them. The answer says which are gone.</summary>
    public const byte Drop = 23;

    /// <summary>The head of the node's log, and the position up to which the asker has its share of that log.</summary>
    public const byte Placed = 24;

    /// <summary>The version up to which the node has removed tombstones.</summary>
    public const byte Forgotten = 25;

    /// <summary>As <see cref="Prints"/> and <see cref="Take"/>, but the answer begins with the run in which the node vouches (rule 47).</summary>
    public const byte PrintsWithRun = 26, TakeWithRun = 27;

    public static ReadOnlyMemory<byte> Write(IReadOnlyCollection<RecordKey> keys, ReadOnlyMemory<byte> rest = default)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Number(keys.Count);
        foreach (var key in keys) to.Counted(key.Span);
        to.Bytes(rest.Span);
        return bytes.WrittenMemory;
    }

    public static (RecordKey[] Keys, ReadOnlyMemory<byte> Details) Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var keys = new RecordKey[from.Count()];
        if (keys.Length > HolderQuestion.MaxKeys) throw new InvalidDataException($"A question is about at most {HolderQuestion.MaxKeys} rows.");
        for (var i = 0; i < keys.Length; i++)
            keys[i] = from.Counted() is { IsEmpty: false } key ? new RecordKey(key) : throw new InvalidDataException("A key is empty.");
        return (keys, from.Rest());
    }

    /// <param name="rows">One for each key; null: there is none. Those beyond 16 MiB are left out.</param>
    public static ReadOnlyMemory<byte> Write(IEnumerable<Row?> rows) => HolderAnswer.Of([], rows);

    public static ImmutableArray<(RecordKey Key, Row Row)> ReadRows(ReadOnlyMemory<byte> bytes, IReadOnlyList<RecordKey> keys) =>
        [.. HolderAnswer.ReadRows(bytes, new HolderQuestion(HolderTopic.Rows, default, default) { Keys = keys }).Select(lent => (lent.Key, lent.Row))];

    public static Handling[] OutcomesOf(CommitResult.Kept kept) =>
        [.. kept.Done.Select((isDone, i) => !isDone ? Handling.Refused : kept.Arrived.Contains(i) ? Handling.Arrived : Handling.Done)];

    public static ReadOnlyMemory<byte> Write(Handling[] outcomes) => Array.ConvertAll(outcomes, outcome => (byte)outcome);

    public static ReadOnlyMemory<byte> WriteVersions(params ReadOnlySpan<double> versions)
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (var version in versions) new StoredWriter(bytes).Double(version);
        return bytes.WrittenMemory;
    }

    public static ReadOnlyMemory<byte> WithRun(ReplicaRun? run, ReadOnlyMemory<byte> answer)
    {
        var bytes = new ArrayBufferWriter<byte>(answer.Length + 16);
        var to = new StoredWriter(bytes);
        to.Counted(run is null ? [] : ReplicaRun.Write(run));
        to.Bytes(answer.Span);
        return bytes.WrittenMemory;
    }

    public static (ImmutableArray<ReplicaRun> Runs, ReadOnlyMemory<byte> Answer) ReadWithRun(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        return (ReplicaRun.ReadAll(from.Counted().Span), from.Rest());
    }

    public static Handling[] ReadOutcomes(ReadOnlyMemory<byte> bytes, int count) =>
        bytes.Length == count && !bytes.Span.ContainsAnyExceptInRange((byte)0, (byte)Handling.Arrived)
            ? Array.ConvertAll(bytes.ToArray(), outcome => (Handling)outcome)
            : throw new InvalidDataException("The answer is about other rows than the question.");
}
