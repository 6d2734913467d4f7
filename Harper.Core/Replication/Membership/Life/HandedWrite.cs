using Harper.Core.Commit;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Membership;

/// <summary>A transaction that a removed node hands in, with the stamp that it has had since it was written.</summary>
/// <param name="Previous">The version of the node's transaction before it; null: its log does not say.</param>
internal sealed record HandedWrite(byte[] Transaction, double? Previous, bool HasBlobs)
{
    public static HandedWrite Of(Transaction transaction, double previous, bool hasBlobs)
    {
        var bytes = new ByteBuilder();
        QuarantineCodec.WriteTransaction(bytes, transaction);
        return new HandedWrite(bytes.Written.ToArray(), double.IsNaN(previous) ? null : previous, hasBlobs);
    }

    /// <summary>The request that a stream from the node would have made. So the write counts once, and the member relays it to the others.</summary>
    public CommitRequest.Remote ToRequest()
    {
        var parser = new ByteParser(Transaction);
        var transaction = QuarantineCodec.ReadTransaction(ref parser);
        foreach (var change in transaction.Changes)
        {
            if (!Keys.KeyCodec.IsWellFormed(change.Key.Span) && change.Kind != ChangeKind.Message) throw new InvalidDataException("A key is not well-formed.");
            ValueLength.Check(change.Value.Values.Span, change.Value.Shape.Count);
        }

        return new CommitRequest.Remote(transaction, Previous ?? RemoteResolution.Unordered, transaction.Stamp.Origin, FromOriginal: false, null)
        {
            Bytes = Transaction.Length,
            HasBlobs = HasBlobs,
        };
    }
}
