using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using Harper.Actors.Buckets;
using Harper.Host.Components;
using Harper.Host.Components.Packages;

namespace Harper.Host.Buckets;

/// <summary>The components of a node as a tar archive. It has the copies that run, and so nothing that this node has refused to load.</summary>
internal sealed class ApplicationFiles(ComponentStore store) : IApplicationFiles
{
    public Guid Version => string.Concat(Running.Select(name => $"{name}/{store[name].Version}/")) is { Length: > 0 } all
        ? new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(all)).AsSpan(0, 16))
        : Guid.Empty;

    private IEnumerable<string> Running => store.States.Where(each => each.Value.Copy is not null).Select(each => each.Key).Order(StringComparer.Ordinal);

    public async Task PackAsync(Stream to, CancellationToken cancellation)
    {
        var archive = new TarWriter(to, new TarWriterOptions { HardLinkMode = TarHardLinkMode.CopyContents }, leaveOpen: true);
        await using var closing = archive.ConfigureAwait(false);
        foreach (var name in Running)
            foreach (var (path, file) in FileTree.Of(store.CopyOf(name) ?? throw new IOException($"'{name}' is being deployed")).Files)
                await archive.WriteEntryAsync(file.FullName, $"{name}/{path}", cancellation).ConfigureAwait(false);
    }
}
