using System.Text;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Sessions;
using Harper.Core.Snapshots;
using Harper.Core.Storage.Layout;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Snapshots;

/// <summary>Two databases on RocksDB, between which a spec moves a snapshot step by step. Files are not compressed, so it can search them.</summary>
internal sealed class SnapshotPair : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly RocksStoreFactory _stores = new(RocksSettings.Default with { Compression = false });
    private readonly List<byte> _sent = [];

    public SnapshotPair()
    {
        var settings = EngineSettings.Default with { BuildsIndexesInSlices = true, Sync = false };
        Source = new TestDatabase(_stores.Open(_folder.Below("source")), settings, new NodeName("source"), withTable: false);
        Receiver = new TestDatabase(_stores.Open(ReceiverFolder), settings, new NodeName("receiver"), withTable: false) { Now = Source.Now + 1000 };
        Incoming = new IncomingSnapshot(Receiver.Engine, Receiver.Store.Folders!, Receiver.Now);
    }

    public TestDatabase Source { get; }

    public TestDatabase Receiver { get; }

    public string ReceiverFolder => _folder.Below("receiver");

    public IncomingSnapshot Incoming { get; private set; }

    public TableFilter Filter { get; set; } = TableFilter.All;

    public string SentText => Encoding.Latin1.GetString([.. _sent]);

    /// <summary>What a session does before the first row.</summary>
    public void BeginCopy()
    {
        var tables = SchemaAnnouncement.Of(Source.Engine.Catalog, Filter, withOptions: true);
        Receiver.Commit(new CommitRequest.Schema(SchemaAnnouncement.Edits(Receiver.Engine.Catalog, DatabaseName.Data, tables)));
        var theirs = Source.Engine.Positions;
        var cursor = new CopyCursor(Source.Name, theirs.Incarnation, theirs.Through, theirs.Head, null, default, 0, 0, false) { Filter = Filter };
        Receiver.Commit(new CommitRequest.CopyChunk([], cursor));
    }

    public SnapshotMessage.Start Transfer(long upTo = long.MaxValue)
    {
        var (outgoing, has) = (new OutgoingSnapshots(Source.Engine, Source.Store.Folders!), Incoming.Progress!);
        var request = new SnapshotRequest(MetaKeys.LatestFormat, has.Manifest?.Id ?? Guid.Empty, has.Offset);
        var start = outgoing.Prepare(Receiver.Name, Filter, request, Source.Now, CancellationToken.None);
        Receive(start);
        while (Incoming.Progress is { IsComplete: false, Offset: var offset } && offset < upTo)
            Receive(outgoing.Read(Receiver.Name, start.Manifest, offset, new byte[1 << 20]));
        return start;
    }

    public SnapshotInstall BeginInstall() => Incoming.BeginInstall(Receiver.Engine.Positions.Copy!, Receiver.Now);

    public void Install()
    {
        using var install = BeginInstall();
        Assert.Equal(InstallOutcome.Installed, install.TryFinish(Receiver.Now));
    }

    public void Restart(Action? whileDown = null)
    {
        Source.Dispose();
        Receiver.Dispose();
        whileDown?.Invoke();
        Assert.True(_stores.Exists(ReceiverFolder));
        Source.Reopen(_stores.Open(_folder.Below("source")));
        Receiver.Reopen(_stores.Open(ReceiverFolder));
        Incoming = new IncomingSnapshot(Receiver.Engine, Receiver.Store.Folders!, Receiver.Now);
    }

    public void Dispose()
    {
        Source.Dispose();
        Receiver.Dispose();
        _stores.Dispose();
        _folder.Dispose();
    }

    private void Receive(SnapshotMessage message)
    {
        var bytes = message.Write(new ByteBuilder()).Written;
        _sent.AddRange(bytes);
        Incoming.Receive(SnapshotMessage.Read(bytes)!, Receiver.Now += 1000);
    }
}
