using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Records;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;

namespace Harper.Core.Wire.Dictionaries;

/// <summary>
/// Decodes the data messages of one connection. The caller passes in every 130, 132 and 141 and every data message in order, and gets transactions with names in
/// place of the sender's ids. They have their own copy of the bytes.
/// </summary>
/// <remarks>Not safe for two threads at once.</remarks>
/// <param name="shapes">Shared by the connections of a database, so that equal shapes are one instance.</param>
public sealed class IncomingChanges(FrameLimits limits, ShapeCache? shapes = null)
{
    private const int PiecesOfWhole = 4;

    private readonly IncomingDictionary _dictionary = new(shapes ?? new ShapeCache());
    private readonly MessageParts _parts = new(limits);
    private readonly WireUser _user = new();
    private readonly List<ReceivedTransaction> _read = [];
    private BatchSection? _rest;

    /// <summary>
    /// How much memory a transaction may take (<see cref="MemoryPlan.CostOf"/>). One from our nodes that takes more is returned piece by piece:
    /// <see cref="ReadRest"/>.
    /// </summary>
    public long WholeBytes { get; init; } = long.MaxValue;

    /// <summary>True when the last transaction was returned only in part. The caller must read the rest before the next message.</summary>
    public bool HasRest => _rest is not null;

    /// <summary>More parts of a message are to come.</summary>
    public bool IsPuttingTogether => _parts.IsOpen;

    /// <summary>Returns the next piece of a transaction. Only the last piece states the position.</summary>
    public ReceivedTransaction ReadRest()
    {
        var piece = ReadPiece(_rest ?? throw new InvalidOperationException("The transaction was given whole."));
        if (_rest is null) _parts.Release();
        return piece;
    }

    /// <summary>Takes a 130, 132 or 141; false: it is another frame.</summary>
    public bool Learn(ControlFrame frame) => _dictionary.Learn(frame);

    /// <summary>True when a 141 of this connection had this origin.</summary>
    public bool Knows(NodeName origin) => _dictionary.Knows(origin);

    /// <summary>
    /// Decodes a data message. A message of an original holds one transaction, or several when it mixes stamps, as copies of v5 do. A batch of ours holds
    /// several. A part of a batch gives none until the last part has come. A position alone comes as a transaction without changes and without an origin.
    /// </summary>
    /// <exception cref="FrameError">UnknownOrigin, UnknownTable: nothing of the message was taken; ask again on the same socket (rule 19). Any other code: the
    /// message is malformed.</exception>
    public void Read(ReadOnlyMemory<byte> message, ICollection<ReceivedTransaction> into)
    {
        if (message.IsEmpty) throw FrameError.Truncated("a message");
        _read.Clear();
        switch ((MessageForm)message.Span[0])
        {
            case MessageForm.Batch:
                ReadBatch(message);
                break;
            case MessageForm.Part:
                if (_parts.Add(message.Span) is not { } whole) return;
                ReadBatch(whole);
                if (_rest is null) _parts.Release();
                break;
            default:
                ReadMessage(message);
                break;
        }
        foreach (var transaction in _read) into.Add(transaction);
    }

    private void ReadMessage(ReadOnlyMemory<byte> message)
    {
        var reader = new DataMessageReader(message, limits);
        var decoder = new ChangeDecoder(_dictionary, message.Length, fromOriginal: true);
        var changes = ImmutableArray.CreateBuilder<ReceivedChange>();
        Stamp? stamp = null;
        string? user = null;
        while (reader.MoveNext())
        {
            var change = decoder.Decode(reader.Current);
            if (stamp is { } open && open != change.Stamp)
            {
                _read.Add(new ReceivedTransaction(open, user, null, null, false, changes.DrainToImmutable()));
                stamp = null;
            }
            if (stamp is null)
            {
                stamp = change.Stamp;
                user = _user.Read(reader.Current.User.Span);
            }
            changes.Add(change);
        }
        if (stamp is null && reader.SequenceUpdate is null) return;
        _read.Add(new ReceivedTransaction(
            stamp ?? new Stamp(reader.TransactionTime, default), user, null, reader.SequenceUpdate, false, changes.DrainToImmutable()));
    }

    private void ReadBatch(ReadOnlyMemory<byte> message)
    {
        var batch = new BatchReader(message, limits);
        var decoder = new ChangeDecoder(_dictionary, message.Length);
        while (batch.MoveNext())
        {
            var section = batch.Current;
            if (section.Kind is SectionKind.Held or SectionKind.Blob)
            {
                var held = new ReceivedTransaction(default, null, null, null, false, []);
                _read.Add(section.Kind == SectionKind.Held
                    ? held with { Held = HeldSections.Read(section.Entries.Span) } : held with { Blob = HeldSections.ReadBlob(section.Entries.Span) });
                continue;
            }

            if (section.Kind == SectionKind.Snapshot)
            {
                var part = Snapshots.SnapshotMessage.Read(section.Entries.Span) ?? throw FrameError.Malformed("a part of a snapshot cannot be read");
                _read.Add(new ReceivedTransaction(default, null, null, null, false, []) { Snapshot = part });
                continue;
            }

            if (section.Kind == SectionKind.FilteredRows)
            {
                var range = RangeOf(section.Entries, out var filtered);
                var rows = ImmutableArray.CreateBuilder<ReceivedChange>();
                for (var each = new EntryEnumerator(filtered); each.MoveNext();) rows.Add(decoder.Decode(each.Record));
                _read.Add(new ReceivedTransaction(default, null, null, null, false, rows.DrainToImmutable()) { IsFiltered = true, Range = range });
                continue;
            }

            var count = EntryEnumerator.Count(section.Entries);
            if (section.Kind == SectionKind.Transaction && batch.AtEnd && MemoryPlan.CostOf(section.Entries.Length, count) > WholeBytes)
            {
                _read.Add(ReadPiece(section));
                continue;
            }

            var changes = ImmutableArray.CreateBuilder<ReceivedChange>(count);
            var entries = new EntryEnumerator(section.Entries);
            while (entries.MoveNext()) changes.Add(decoder.Decode(entries.Record));
            if (section.Kind == SectionKind.CopiedRows)
            {
                _read.Add(new ReceivedTransaction(default, null, null, null, true, changes.DrainToImmutable()));
                continue;
            }
            var stamp = new Stamp(section.Version, _dictionary.Origin(section.OriginId));
            _read.Add(new ReceivedTransaction(
                stamp, _user.Read(section.User.Span), section.Previous, section.Position, false, changes.DrainToImmutable()));
        }
    }

    private ReceivedTransaction ReadPiece(in BatchSection section)
    {
        var decoder = new ChangeDecoder(_dictionary, 64 * 1024);
        var changes = ImmutableArray.CreateBuilder<ReceivedChange>();
        var entries = new EntryEnumerator(section.Entries);
        while (MemoryPlan.CostOf(section.Entries.Length - entries.Rest.Length, changes.Count) < WholeBytes / PiecesOfWhole && entries.MoveNext()) changes.Add(decoder.Decode(entries.Record));
        var isPiece = !entries.AtEnd;
        _rest = isPiece ? section with { Entries = entries.Rest } : null;
        return new ReceivedTransaction(
            new Stamp(section.Version, _dictionary.Origin(section.OriginId)), _user.Read(section.User.Span), section.Previous, isPiece ? null : section.Position, false,
            changes.DrainToImmutable()) { IsPiece = isPiece };
    }

    private static Edges.RowRange? RangeOf(ReadOnlyMemory<byte> section, out ReadOnlyMemory<byte> entries)
    {
        try
        {
            return Edges.RowRange.Read(section, out entries);
        }
        catch (InvalidDataException)
        {
            throw FrameError.Truncated("the head of filtered rows");
        }
    }
}
