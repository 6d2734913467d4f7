using Harper.Core.Residency;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Records;

namespace Harper.Core.Wire.Dictionaries;

/// <summary>What a peer has answered to one question: a value or an error.</summary>
public sealed record PeerReply<T>(long RequestId, T? Value, string? Error = null);

/// <summary>Decodes an original's answers to GET_RECORD on a socket that asks about one table. Not safe for two threads at once.</summary>
public sealed class IncomingRecords
{
    private readonly IncomingDictionary _dictionary = new(new ShapeCache());
    private RecordStructures _structures = new([], [], new ShapeCache());

    /// <summary>Takes each frame of the socket in order. Null: it is no answer.</summary>
    public PeerReply<ReferredRecord>? Take(ControlFrame frame)
    {
        if (frame is ControlFrame.TableFixedStructure table && _dictionary.Learn(table with { TableId = 0 })) _structures = _dictionary.Table(0).Structures;
        if (frame is not ControlFrame.GetRecordResponse { RequestId: var id } response) return null;
        if (response.Record is not { } record) return new(id, null, response.Error);
        try
        {
            var decoded = WireRecordDecoder.Decode(record.Value.Span, _structures, new RecordBuffer(Math.Max(64, record.Value.Length)));
            if (decoded.ContainsBlob) return new(id, null, "the record has blobs, which are not fetched: read it there");
            if (decoded.IsNil) return new(id, null);
            return new(id, new ReferredRecord(decoded.Record with { Shape = decoded.Record.Shape.FromOriginals }, record.Version) { IsPlaced = record.ResidencyId > 0 });
        }
        catch (ValueFormatException fault)
        {
            return new(id, null, $"its record cannot be read: {fault.Message}");
        }
    }
}
