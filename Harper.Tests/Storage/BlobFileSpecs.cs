using System.Buffers;
using System.Text;
using Harper.Core.Mending;
using Harper.Core.Storage;
using Harper.Core.Storage.Memory;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Storage;

/// <summary>The contents of uploaded files lie in blob files, which compactions leave alone.</summary>
[Slow]
public sealed class BlobFileSpecs : IDisposable
{
    private const int Pieces = 40, PieceBytes = 256 << 10;

    private readonly TemporaryFolder _folder = new();
    private readonly RocksStoreFactory _factory = new(RocksSettings.Default);
    private readonly IOrderedStore _store;

    public BlobFileSpecs()
    {
        _store = _factory.Open(Data);
        foreach (var pieces in Enumerable.Range(0, Pieces).Chunk(10))
        {
            using var batch = _store.CreateBatch();
            foreach (var piece in pieces) batch.Put(Family.Blobs, Key(piece), Content(piece));
            _store.Write(batch, sync: true);
            _store.Compact();
        }
    }

    private string Data => _folder.Below("data");

    private string[] BlobFiles => [.. Directory.GetFiles(Data, "*.blob").Order(StringComparer.Ordinal)];

    [Fact]
    public void Contents_should_be_rewritten_only_once_half_of_them_were_deleted()
    {
        var written = BlobFiles;
        Assert.Equal(4, written.Length);
        Assert.False(_store.PollBlobGarbage());
        _store.Compact();
        Delete(piece => piece is 15 or >= 30);
        Assert.True(_store.PollBlobGarbage());
        _store.CollectBlobGarbage();
        Assert.Equal(written[..3], BlobFiles);

        Delete(piece => piece % 10 != 0);
        _store.CollectBlobGarbage();
        Assert.InRange(BlobFiles.Sum(file => new FileInfo(file).Length), 3 * PieceBytes, 4 * PieceBytes);
        Assert.InRange(_store.ApproximateBytes(Family.Blobs), 3 * PieceBytes, 4 * PieceBytes);
        Assert.Equal([0, 10, 20], PiecesIn(_store));
        Assert.False(_store.PollBlobGarbage());
    }

    [Fact]
    public async Task A_full_compaction_should_leave_no_trace_of_a_deleted_content()
    {
        Assert.NotEmpty(Traces.InFiles(Data, "<piece 35>"));
        Delete(piece => piece == 35);
        _store.Compact();
        await Wait.UntilAsync(() => Traces.InFiles(Data, "<piece 35>").Count == 0, "the replaced files are deleted");
        Assert.Equal(Pieces - 1, PiecesIn(_store).Count);
    }

    [Fact]
    public void A_backup_should_have_the_contents()
    {
        _store.SaveTo(_folder.Below("backup"));
        using var backup = _factory.Open(_folder.Below("backup"));
        Assert.Equal(Pieces, PiecesIn(backup).Count);
    }

    [Theory]
    [InlineData("nothing", 0, 0)]
    [InlineData("manifest", 0, 0)]
    [InlineData("header", 0, 0)]
    [InlineData("value", 11, 1)]
    [InlineData("end", 19, 1)]
    [InlineData("file", 10, 10)]
    public void A_repair_should_keep_every_intact_piece_and_report_the_others(string damage, int firstLost, int lostPieces)
    {
        Delete(piece => piece == 3);
        _store.Dispose();
        var file = BlobFiles[1];
        var bytes = File.ReadAllBytes(file);
        if (damage == "header") bytes[0] ^= 1;
        if (damage == "value") bytes[PieceBytes * 3 / 2] ^= 1;
        File.WriteAllBytes(file, damage == "end" ? bytes[..^1000] : bytes);
        if (damage == "file") File.Delete(file);
        if (damage == "manifest") File.Delete(Directory.GetFiles(Data, "MANIFEST-*").Single());

        var remains = _factory.OpenRemains(Data, _folder.Below("remains"));
        using var store = remains.Store;
        using var repaired = new MemoryStore();
        var lost = StoreCopy.Take(store, repaired);

        Assert.Equal(damage == "nothing", remains.IsReadable);
        Assert.Equal(Enumerable.Range(0, Pieces).Except([3, .. Enumerable.Range(firstLost, lostPieces)]), PiecesIn(repaired));
        Assert.Equal(lostPieces > 0, lost.Count > 0);
        Assert.All(lost, range => Assert.Contains(".blob", range.ToString(), StringComparison.Ordinal));
    }

    public void Dispose()
    {
        _store.Dispose();
        _factory.Dispose();
        _folder.Dispose();
    }

    private static byte[] Key(int piece) => [1, (byte)piece];

    private static byte[] Content(int piece)
    {
        var content = new byte[PieceBytes];
        Encoding.UTF8.GetBytes($"<piece {piece}>").CopyTo(content, 0);
        return content;
    }

    private static List<int> PiecesIn(IOrderedStore store) => [.. Enumerable.Range(0, Pieces).Where(piece => Has(store, piece))];

    private static bool Has(IOrderedStore store, int piece)
    {
        var value = new ArrayBufferWriter<byte>();
        if (!store.TryGet(Family.Blobs, Key(piece), value)) return false;
        Assert.True(value.WrittenSpan.SequenceEqual(Content(piece)));
        return true;
    }

    private void Delete(Func<int, bool> which)
    {
        using var batch = _store.CreateBatch();
        foreach (var piece in Enumerable.Range(0, Pieces).Where(which)) batch.DeleteRange(Family.Blobs, Key(piece), Key(piece + 1));
        _store.Write(batch, sync: true);
    }
}
