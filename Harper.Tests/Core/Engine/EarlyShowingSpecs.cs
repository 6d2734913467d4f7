using System.Buffers;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Memory;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>Readers may see a change before this node's disk has it only if nobody takes that for a promise.</summary>
public sealed class EarlyShowingSpecs
{
    private static readonly NodeName Peer = new("peer");

    [Fact]
    public void Only_changes_of_peers_should_be_shown_before_their_sync_and_none_beside_a_spread_table()
    {
        var store = new TellingStore();
        using var database = new TestDatabase(store);
        CommitRequest Received(int version) => TestDatabase.Remote(Peer, version, version - 1, Put("a", ("x", version)));
        string WayOf(params CommitRequest[] group)
        {
            database.Engine.Commit(group, database.Now);
            return store.LastWay;
        }

        database.Commit(Received(1));
        Assert.Equal("early", WayOf(Received(2), Received(3)));
        Assert.Equal("synced", WayOf(Received(4), new CommitRequest.Local([Insert("b", ("x", 1))], null)));

        database.Commit(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, ResidencyRule.Parse("""{"copies":2}"""))]));
        Assert.Equal("synced", WayOf(Received(5)));
    }

    private sealed class TellingStore : IOrderedStore
    {
        private readonly MemoryStore _store = new();

        public string LastWay { get; private set; } = "";

        public void Write(IStoreBatch batch, bool sync) => Write(batch, sync ? "synced" : "unsynced");

        void IOrderedStore.WriteShowingEarly(IStoreBatch batch) => Write(batch, "early");

        public bool TryGet(Family family, ReadOnlySpan<byte> key, IBufferWriter<byte> value) => _store.TryGet(family, key, value);

        public IStoreSnapshot Snapshot() => _store.Snapshot();

        public IStoreBatch CreateBatch() => _store.CreateBatch();

        public IStoreCursor Cursor(Family family) => _store.Cursor(family);

        public long ApproximateBytes(Family family) => _store.ApproximateBytes(family);

        public void Dispose() => _store.Dispose();

        private void Write(IStoreBatch batch, string way)
        {
            _store.Write(batch, sync: true);
            LastWay = way;
        }
    }
}
