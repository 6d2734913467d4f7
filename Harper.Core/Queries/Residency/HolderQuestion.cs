using System.Buffers;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;

namespace Harper.Core.Residency;

public enum HolderTopic : byte
{
    /// <summary>Which spread tables of a database the node shares, and with whom.</summary>
    Tables = 1,

    /// <summary>Which of these rows the node has whole and means to keep.</summary>
    Fingerprints,

    Rows,

    Index,

    /// <summary>Which of these rows the node has whole, and finds not to pass a sieve.</summary>
    Misfits,

    /// <summary>As <see cref="Index"/>, with the nodes on which the node relies for the records that it does not hold.</summary>
    IndexAndCoverage,

    /// <summary>As <see cref="Tables"/>, with how the node routes them.</summary>
    Reports,

    /// <summary>A question about a routed table, which has a topic of its own.</summary>
    Routed,

    /// <summary>A client's write that the asker passes on. It may name tables of any kind.</summary>
    Write = 16,

    /// <summary>A question between an attached node and its hub, which has a topic of its own.</summary>
    Attached = 17,

    /// <summary>As <see cref="IndexAndCoverage"/>, for an index over several attributes, a computed one, or vectors.</summary>
    MergedIndex = 24,

    /// <summary>Whether some attributes of the node's rows are free of some kinds of values.</summary>
    Kinds = 25,

    /// <summary>A question of a search, with one for the rows that the node has replaced meanwhile.</summary>
    Watched = 26,

    /// <summary>The groups of a join of the node's shares. It may name other tables of the database.</summary>
    Joined = 27,
}

/// <summary>What one node asks another about spread tables. docs/internals/wire-protocol.md has the bytes; <see cref="HolderAnswer"/> has those of the answers.</summary>
public sealed record HolderQuestion(HolderTopic Topic, DatabaseName Database, TableName Table)
{
    /// <summary>The most keys of a question, and the most places of an answer.</summary>
    public const int MaxKeys = 1000;

    public IReadOnlyList<RecordKey> Keys { get; init; } = [];

    public IndexWalk? Walk { get; init; }

    public Sieve? Sieve { get; init; }

    public int Limit { get; init; }

    /// <summary>A <see cref="Routing.RoutingPoll"/>, a <see cref="Routing.RoutedQuestion"/> or a write.</summary>
    internal ReadOnlyMemory<byte> Body { get; init; }

    private bool HasBody =>
        Topic is HolderTopic.Reports or HolderTopic.Routed or HolderTopic.Write or HolderTopic.Attached or HolderTopic.MergedIndex or HolderTopic.Kinds
            or HolderTopic.Watched or HolderTopic.Joined;

    /// <exception cref="InvalidDataException">The bytes are no question.</exception>
    public static HolderQuestion Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var question = new HolderQuestion((HolderTopic)from.Byte(), new DatabaseName(from.Text()), new TableName(from.Text()));
        if (question.HasBody) return question with { Body = from.Rest() };
        var keys = new RecordKey[Bounded(from.Count())];
        for (var i = 0; i < keys.Length; i++) keys[i] = new RecordKey(from.Counted());
        if (question.Topic is not (HolderTopic.Index or HolderTopic.IndexAndCoverage)) return question with { Keys = keys, Sieve = question.Topic == HolderTopic.Misfits ? Sieve.Read(from.Rest()) : null };

        var (attribute, descending, limit) = (from.Text(), from.Byte() != 0, Bounded(from.Number()));
        var (low, high) = (ReadBound(ref from), ReadBound(ref from));
        var range = new IndexRange(low.Value, low.Inclusive, high.Value, high.Inclusive) { After = from.AtEnd ? null : HolderAnswer.ReadPlace(ref from) };
        return question with { Walk = new IndexWalk(attribute, range, descending), Limit = limit };
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Byte((byte)Topic);
        to.Text(Database.Value);
        to.Text(Table.Value);
        if (HasBody)
        {
            to.Bytes(Body.Span);
            return bytes.WrittenMemory;
        }

        to.Number(Keys.Count);
        foreach (var key in Keys) to.Counted(key.Span);
        if (Sieve is not null) to.Bytes(Sieve.Bytes.Span);
        if (Walk is not { Range: var range }) return bytes.WrittenMemory;

        to.Text(Walk.Attribute);
        to.Byte(Walk.Descending ? (byte)1 : (byte)0);
        to.Number(Limit);
        WriteBound(to, range.From, range.FromInclusive);
        WriteBound(to, range.To, range.ToInclusive);
        if (range.After is { } after) HolderAnswer.WritePlace(to, after);
        return bytes.WrittenMemory;
    }

    private static int Bounded(int count) => count <= MaxKeys ? count : throw new InvalidDataException($"A question is about at most {MaxKeys} rows.");

    internal static void WriteBound(StoredWriter to, ReadOnlyMemory<byte>? bound, bool inclusive)
    {
        to.Number(bound is null ? 0 : inclusive ? 1 : 2);
        if (bound is { } value) to.Counted(value.Span);
    }

    internal static (ReadOnlyMemory<byte>? Value, bool Inclusive) ReadBound(ref StoredReader from)
    {
        var kind = from.Number();
        if (kind == 0) return (null, true);
        return (from.Counted(), kind == 1);
    }
}
