using System.Text.RegularExpressions;
using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>The snapshots of a store. They lie within its folder, so they share its disk and are dropped with it.</summary>
internal sealed partial class RocksFolders(RocksStore live, RocksSettings settings, RocksSharedMemory memory) : IStoreFolders
{
    public IEnumerable<string> Names => Directory.Exists(Root) ? new DirectoryInfo(Root).GetDirectories().Select(folder => folder.Name) : [];

    public long FreeBytes => RocksStoreFactory.Measure(live.Folder)?.Free ?? long.MaxValue;

    private string Root => RootOf(live.Folder);

    public IStoreFolder this[string name] => new Folder(Path.Combine(Root, name), live, settings, memory);

    public static string RootOf(string store) => Path.Combine(store, "snapshots");

    [GeneratedRegex(@"\A([0-9]{1,20}\.(sst|blob)|MANIFEST-[0-9]{1,20}|CURRENT)\z")]
    private static partial Regex SnapshotFileName();

    private sealed class Folder(string path, RocksStore live, RocksSettings settings, RocksSharedMemory memory) : IStoreFolder
    {
        private readonly HashSet<string> _unsynced = [];

        private string Label => Path.Combine(path, "LABEL");

        public void Checkpoint()
        {
            Directory.CreateDirectory(RootOf(live.Folder));
            live.SaveTo(path);

            // A power cut must not take from the source what its snapshot has.
            live.SyncLog();
        }

        public void CloneFrom(string name)
        {
            if (!StoreClone.Make(Path.Combine(RootOf(live.Folder), name), path, settings.Platform))
                throw new StoreException(StoreFault.Corrupt, "its list of files is damaged");

            // Without hard links, these are new files.
            foreach (var file in Directory.GetFiles(path)) Sync(file);
        }

        public IOrderedStore Open(bool verify)
        {
            var store = RocksStore.Open(path, settings with { CompactsAutomatically = false }, memory);
            try
            {
                if (verify) store.VerifyFiles();
                return store;
            }
            catch
            {
                store.Dispose();
                throw;
            }
        }

        public IReadOnlyList<StoreFile> Seal()
        {
            // Opening flushes the write-ahead log, deletes obsolete files, and starts a manifest without their first and last keys.
            Open(verify: false).Dispose();
            var files = StoreFiles.Tables(path).Concat(StoreFiles.Blobs(path)).Append(StoreFiles.Manifest(path)!).Append(StoreFiles.CurrentOf(path));
            return [.. files.Select(file => new StoreFile(Path.GetFileName(file), new FileInfo(file).Length))];
        }

        public void Read(string file, long offset, Span<byte> into)
        {
            using var handle = File.OpenHandle(PathOf(file), share: FileShare.ReadWrite | FileShare.Delete);
            for (int done = 0, read; done < into.Length; done += read)
            {
                read = RandomAccess.Read(handle, into[done..], offset + done);
                if (read == 0) throw new EndOfStreamException($"{PathOf(file)} is shorter than it was written");
            }
        }

        public void Write(string file, long offset, ReadOnlySpan<byte> bytes)
        {
            using var handle = File.OpenHandle(PathOf(file), FileMode.OpenOrCreate, FileAccess.Write);
            RandomAccess.Write(handle, bytes, offset);
            _unsynced.Add(file);
        }

        public byte[]? ReadLabel() => File.Exists(Label) ? File.ReadAllBytes(Label) : null;

        public void WriteLabel(ReadOnlySpan<byte> label)
        {
            Directory.CreateDirectory(path);
            foreach (var file in _unsynced) Sync(PathOf(file));
            _unsynced.Clear();
            var next = Label + ".new";
            File.WriteAllBytes(next, label);
            Sync(next);
            File.Move(next, Label, overwrite: true);
        }

        public bool TryReplaceLiveStore(IOrderedStore opened) => live.TryReopen(() =>
        {
            opened.Dispose();
            StoreReplacement.Commit(live.Folder, path, settings.Platform);
        });

        public void Delete()
        {
            _unsynced.Clear();
            if (!Directory.Exists(path)) return;

            // A crash must not leave a label without its files.
            File.Delete(Label);
            settings.Platform.DeleteFolder(path);
        }

        private static void Sync(string file)
        {
            using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Write);
            RandomAccess.FlushToDisk(handle);
        }

        /// <summary>The name may come from a peer.</summary>
        private string PathOf(string file) => SnapshotFileName().IsMatch(file)
            ? Path.Combine(path, file)
            : throw new StoreException(StoreFault.Failed, "it names a file that does not belong to a store");
    }
}
