using System.Collections.Concurrent;
using System.Text;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Tests.V5;

/// <summary>Where a scripted original stands in the log of a peer. It outlives the sockets.</summary>
internal sealed class ScriptedPlace
{
    public double Cursor { get; set; }

    /// <summary>v5: the last row of a copy whose end it has not seen.</summary>
    public CopyResume? Resume { get; set; }
}

/// <summary>
/// The end of a socket that a scripted original dialled, without the socket. It merges changes, and confirms the positions in data messages. v5 takes the
/// rows of a copy whole or not at all; 4.7 knows no marks of a copy, and takes its rows like any change.
/// </summary>
internal sealed class ScriptedReceiver(ScriptedNode node, ScriptedPlace place)
{
    private readonly IncomingChanges _changes = new(FrameLimits.Default);
    private readonly Dictionary<string, StringBuilder> _arriving = [];
    private ControlFrame.CopyStart? _copy;
    private bool _hasBlobGap;

    public ScriptedPlace Place => place;

    /// <summary>The contents of blobs that it has stored.</summary>
    public ConcurrentQueue<string> Contents { get; } = new();

    /// <summary>No position has followed the last row. v5 ends a socket that rests in this state.</summary>
    public bool AwaitsPosition { get; private set; }

    public int Changes { get; private set; }

    public void On(ControlFrame frame)
    {
        _changes.Learn(frame);
        switch (frame)
        {
            case ControlFrame.CopyStart start when node is V5Node: _copy = start; break;
            case ControlFrame.CopyComplete: (_copy, place.Resume) = (null, null); break;
            case ControlFrame.SequenceIdUpdate update: Reach(update.Position); break;
            case ControlFrame.BlobChunk chunk: Store(chunk); break;
        }
    }

    /// <summary>Takes a data message. Returns its confirmation, if it has a position.</summary>
    public ControlFrame.CommittedUpdate? Take(ReadOnlyMemory<byte> message)
    {
        // v5 awaits such a content under the id of its transfer, which no piece of ours has.
        _hasBlobGap |= message.Span.IndexOf("replicationTransferId"u8) >= 0;
        var transactions = new List<ReceivedTransaction>();
        _changes.Read(message, transactions);
        foreach (var transaction in transactions)
        {
            foreach (var change in transaction.Changes) Apply(change);
            Changes += transaction.Changes.Length;
            AwaitsPosition = transaction.Position is null;
            if (transaction.Position is { } position) Reach(position);
        }

        return AwaitsPosition ? null : new ControlFrame.CommittedUpdate(place.Cursor);
    }

    private void Reach(double position)
    {
        if (!_hasBlobGap) place.Cursor = Math.Max(place.Cursor, position);
    }

    /// <summary>v5 appends pieces by their name. After an error that it takes for a passing one, its cursor stands still.</summary>
    private void Store(ControlFrame.BlobChunk chunk)
    {
        if (!_arriving.Remove(chunk.FileId, out var content)) content = new StringBuilder();
        content.Append(Encoding.ASCII.GetString(chunk.Bytes.Span));
        if (!chunk.Finished) _arriving[chunk.FileId] = content;
        else if (chunk.Error is null) Contents.Enqueue(content.ToString());
        else _hasBlobGap |= chunk.ErrorCode != "ENOENT";
    }

    private void Apply(ReceivedChange received)
    {
        var taken = V5Change.Of(received.Change, received.Stamp, node.Table(received.Change.Table.Value));

        // v5 logs the rows that are newer than the start of the copy.
        if (taken.Version < _copy?.StartTime) node.Merge(taken, isCopy: true);
        else node.Take(taken);
        if (_copy is not null) place.Resume = new CopyResume(_copy.StartTime, taken.Table.Name, taken.Key, _copy.OrderVersion);
    }
}
