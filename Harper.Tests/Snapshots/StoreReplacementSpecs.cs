using Harper.Actors.Platforms;
using Harper.Core.Storage;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Snapshots;

public sealed class StoreReplacementSpecs
{
    [Fact]
    public void Each_step_of_a_swap_should_be_synced_before_the_next()
    {
        using var folder = new TemporaryFolder();
        var (store, platform) = (folder.Below("store"), new RecordingPlatform());
        var merged = Directory.CreateDirectory(Path.Combine(store, "snapshots", "merged")).FullName;
        File.WriteAllText(Path.Combine(store, "1.sst"), "old");
        File.WriteAllText(Path.Combine(merged, "2.sst"), "new");

        var replacement = typeof(RocksStore).Assembly.GetType("Harper.Storage.Rocks.StoreReplacement")!;
        replacement.GetMethod("Commit")!.Invoke(null, [store, merged, platform]);
        replacement.GetMethod("Finish")!.Invoke(null, [store, platform]);

        string[] expected =
        [
            "merged: 2.sst", "store: 1.sst snapshots", "snapshots: committed", "store: snapshots",
            "snapshots: moving", "store: 2.sst snapshots", "moving: ",
        ];
        Assert.Equal(expected, platform.Synced);
        Assert.Empty(Directory.GetDirectories(Path.Combine(store, "snapshots")));
    }

    private sealed class RecordingPlatform : IStorePlatform
    {
        public List<string> Synced { get; } = [];

        public bool PadsLogs => false;

        public bool TryLink(string file, string name) => false;

        public void MoveFolder(string folder, string to) => Platform.Current.MoveFolder(folder, to);

        public void DeleteFolder(string folder) => Platform.Current.DeleteFolder(folder);

        public void SyncFolder(string folder)
        {
            Platform.Current.SyncFolder(folder);
            var names = Directory.GetFileSystemEntries(folder).Select(Path.GetFileName).Order(StringComparer.Ordinal);
            Synced.Add($"{Path.GetFileName(folder)}: {string.Join(' ', names)}");
        }
    }
}
