using System.Security.Cryptography;
using System.Text;
using Harper.Core.Buckets;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Buckets;

/// <summary>
/// Stores the segments of this node. Each goes to its own disk first, so that a name gets the same bytes however often a request or the node fails. That file
/// is all that a restart needs.
/// </summary>
internal sealed class ChainFiles(BucketParts parts, SealedBucket bucket, string url)
{
    private const string LastFile = "segment";

    private readonly FolderBucket _own = new(parts.Folder);
    private ByteBuilder _plain = new();
    private (string Name, ArraySegment<byte> Bytes)? _unsent;

    /// <summary>The last head, if its chain can go on in this bucket, or else that of a new chain.</summary>
    public async Task<ChainHead> OpenAsync(CancellationToken cancellation)
    {
        if (Parse(await _own.GetAsync(LastFile, cancellation).ConfigureAwait(false)) is not var (head, bytes))
            return await BeginAsync(null, cancellation).ConfigureAwait(false);
        var name = ObjectNames.Segment(head.Chain, head.Number);
        byte[]? stored;
        try
        {
            stored = await bucket.Objects.GetAsync(name, cancellation).ConfigureAwait(false);
        }
        catch (InvalidDataException)
        {
            // The chain was archived while this node was stopped.
            return await BeginAsync(head, cancellation).ConfigureAwait(false);
        }

        // A root folder that was copied or set back would write other bytes under names that are taken.
        var isLast = stored?.AsSpan().SequenceEqual(bytes) != false
            && !await bucket.HasAsync(ObjectNames.Segment(head.Chain, head.Number + 1), cancellation).ConfigureAwait(false);
        if (!isLast || head.Node != parts.Node.Self.Value || !await bucket.HasAsync(ObjectNames.Chains + head.Chain, cancellation).ConfigureAwait(false))
            return await BeginAsync(head, cancellation).ConfigureAwait(false);
        if (stored is null) _unsent = (name, bytes);
        return head;
    }

    public async Task<ChainHead> BeginAsync(ChainHead? former, CancellationToken cancellation)
    {
        var (chain, era) = (ObjectNames.NewChain(parts.Node.Self.Value, new Guid(RandomNumberGenerator.GetBytes(16))), parts.Era);
        await bucket.WriteAsync(ObjectNames.Chains + chain, Encoding.UTF8.GetBytes(parts.Node.Self.Value), cancellation).ConfigureAwait(false);
        return new ChainHead(chain, parts.Node.Self.Value, parts.Now) { Era = era, Known = former?.Era == era ? former.Known.Add(former.Chain) : [] };
    }

    public async Task KeepAsync(Segment segment, CancellationToken cancellation)
    {
        var name = ObjectNames.Segment(segment.Head.Chain, segment.Head.Number);
        var bytes = bucket.Close(name, segment.Write(_plain = segment.Parts.Count == 0 ? new ByteBuilder() : _plain.Clear()));
        byte[] file = [.. new ByteBuilder().Text(url).Text(name).Written, .. bytes.AsSpan()];
        await _own.PutAsync(LastFile, file, cancellation).ConfigureAwait(false);
        _unsent = (name, bytes);
    }

    public async Task SendAsync(CancellationToken cancellation)
    {
        if (_unsent is var (name, bytes)) await bucket.PutAsync(name, bytes, cancellation).ConfigureAwait(false);
        _unsent = null;
    }

    /// <summary>Null: there is no file, or it is of another bucket or passphrase.</summary>
    private (ChainHead Head, byte[] Bytes)? Parse(byte[]? file)
    {
        try
        {
            var from = new ByteParser(file);
            if (file is null || from.Text() != url) return null;
            var (name, bytes) = (from.Name(), from.Bytes(from.Left).ToArray());
            return (Segment.Read(bucket.Open(name, bytes)).Head, bytes);
        }
        catch (Exception other) when (other is InvalidDataException or StoreException)
        {
            return null;
        }
    }
}
