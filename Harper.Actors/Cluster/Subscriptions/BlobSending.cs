using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Subscriptions;

/// <summary>
/// Sends the contents of blobs to one peer, one blob after the other and a few pieces at a time, however long they are. Nodes of this system get them in
/// batches, originals as BLOB_CHUNK (146).
/// </summary>
internal sealed class BlobSending(IDatabaseHandle database, OutgoingChanges changes, bool inBatches, ResumedBlobs? resumed)
{
    /// <summary>Without this code an original takes an error for a passing one, and its cursor stays before the record for ever.</summary>
    private const string Gone = "ENOENT";

    private readonly Queue<(string File, string Name, Stamp Of)> _files = new();
    private long _offset;

    public bool IsEmpty => _files.Count == 0;

    /// <summary>Adds the contents that a change refers to, and returns the change as it is sent. They are sent before any later change.</summary>
    public Change Add(Change change, Stamp of) => change with { Value = BlobValue.RenameEach(change.Value, file => Add(file, of)) };

    /// <summary>Equal contents have one name here. An original would keep one file for them too, and delete it with the first of their rows.</summary>
    private string? Add(string file, Stamp of)
    {
        if (resumed?.OffsetOf(file) == BlobOffsets.Complete) return null;
        var isKnown = _files.Any(known => known.File == file);
        if (isKnown && inBatches) return null;
        var name = isKnown ? $"{file}-{_files.Count}" : file;
        _files.Enqueue((file, name, of));

        // A reference to missing content is still its sender's. It may name a transfer, under which an original would wait for ever.
        return isKnown || (!inBatches && !BlobValue.IsDigest(file)) ? name : null;
    }

    public void Read(int maxBytes, ICollection<byte[]> messages)
    {
        using var view = database.OpenView();
        for (var bytes = 0; bytes < maxBytes && _files.TryPeek(out var next);)
        {
            if (_offset == 0) _offset = resumed?.OffsetOf(next.File) ?? 0;
            var part = view.ReadBlob(next.File, _offset);
            var content = part?.Content ?? default;
            var isLast = part is not { } known || _offset + content.Length >= known.Length;
            var error = part is null ? "the content is not here" : null;
            if (inBatches) changes.AppendBlob(new BlobPiece(next.File, _offset, isLast, error, content) { Of = next.Of }, messages);
            else messages.Add(ControlFrameCodec.Encode(new ControlFrame.BlobChunk(next.Name, part?.Length, isLast, error, content, ErrorCode: part is null ? Gone : null)));
            bytes += Math.Max(content.Length, 1);
            _offset += content.Length;
            if (!isLast) continue;
            _files.Dequeue();
            _offset = 0;
        }
    }
}
