using System.Formats.Tar;
using System.IO.Compression;
using Harper.Core.Operations;
using Harper.Host.Components.Packages;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>A component has all the files that its author packed or committed, as they were, or it is refused.</summary>
[Slow]
public sealed class WholePackageSpecs(OneNode fixture) : IClassFixture<OneNode>
{
    private readonly ComponentNode _node = fixture.Node;

    [Fact]
    public async Task A_packed_archive_whose_content_has_changed_should_be_refused_as_payload_and_as_package()
    {
        var packed = Gzip(Application.Saying("price", "price=100").Pack(), CompressionLevel.NoCompression);
        await _node.DoAsync(new { operation = "deploy_component", project = "price", payload = packed });
        packed[packed.AsSpan().IndexOf("price=100"u8) + 6] = (byte)'9';
        await File.WriteAllBytesAsync(_node.Folder.Below("price.tgz"), packed);

        await _node.RefusesAsync(new { operation = "deploy_component", project = "price", payload = packed }, 400, "not a whole tar");
        await _node.RefusesAsync(new { operation = "deploy_component", package = _node.Folder.Below("price.tgz") }, 400, "not a whole tar");
        Assert.Equal("200 price=100", await _node.AskAsync("/price.txt"));
    }

    [Fact]
    public async Task The_files_of_a_component_should_go_without_an_error_while_a_former_version_removes_its_own()
    {
        using var folder = new TemporaryFolder();
        for (var round = 0; round < 10; round++)
        {
            var version = Directory.CreateDirectory(folder.Below("component/version"));
            for (var i = 0; i < 50; i++) version.CreateSubdirectory($"{i}/web");
            string[] both = [version.FullName, folder.Below("component")];
            await Task.WhenAll(both.Select(path => Task.Run(() => FileTree.Delete(path), TestContext.Current.CancellationToken)));
            Assert.False(Directory.Exists(both[1]));
        }
    }

    [Fact]
    public void A_packed_archive_should_be_refused_wherever_it_is_cut_and_taken_with_padding_or_in_several_members()
    {
        var tar = Application.Saying("cut", "x").Pack();
        var packed = Gzip(tar);
        for (var length = 0; length < packed.Length; length++) Assert.Equal(400, Assert.Throws<OperationError>(() => Unpack(packed[..length])).Status);
        foreach (var whole in (byte[][])[packed, [.. packed, .. new byte[10240]], [.. packed, (byte)'\n'], [.. Gzip(tar[..700]), .. Gzip(tar[700..])]])
            Assert.Equal("x", File.ReadAllText(Unpack(whole) + "/web/cut.txt"));
    }

    [Fact]
    public void A_plain_archive_with_a_damaged_or_blanked_header_should_be_refused()
    {
        var tar = Application.Saying("first", "x").With("web/second.txt", "y").Pack();
        var (renamed, blanked, lastBlanked) = (tar.ToArray(), tar.ToArray(), tar.ToArray());
        renamed[4] ^= 1;
        Array.Clear(blanked, 1024, 1024);
        Array.Clear(lastBlanked, tar.AsSpan().LastIndexOf("ustar"u8) / 512 * 512, 512);
        foreach (var damaged in (byte[][])[renamed, blanked, lastBlanked])
            Assert.Contains("not a whole tar", Assert.Throws<OperationError>(() => Unpack(damaged)).Message);
    }

    [Theory]
    [InlineData("--format=gnu")]
    [InlineData("--format=pax --sparse-version=0.0")]
    [InlineData("--format=pax --sparse-version=0.1")]
    [InlineData("--format=pax --sparse-version=1.0")]
    [StartsProcesses]
    public async Task Hard_links_sparse_files_and_long_names_should_come_out_as_they_went_in(string format)
    {
        var source = NewFolder();
        await Shell.RunAsync(source, $"""
            mkdir -p app/node_modules/lib; cd app; echo one > a.txt; ln a.txt b.txt; ln a.txt node_modules/lib/c.txt
            echo long > {new string('l', 200)}; ln {new string('l', 200)} {new string('m', 200)}; truncate -s 50000 empty
            for at in 1 3 5 7 9 11; do printf piece$at | dd of=holes bs=8192 seek=$at conv=notrunc; done; truncate -s 200000 holes
            cd ..; tar {format} --sparse -cf app.tar app
            """);
        Assert.Equal(FileTree.Of(source + "/app").Version(), FileTree.Of(Unpack(await File.ReadAllBytesAsync(source + "/app.tar"))).Version());
    }

    [Fact]
    public void A_hard_link_to_no_file_of_the_archive_should_be_refused() => Assert.All(["web/none.txt", "../../outside", "web"], target =>
    {
        var archive = Application.Saying("linked", "x").Pack(new UstarTarEntry(TarEntryType.HardLink, "web/copy.txt") { LinkName = target });
        Assert.Contains("web/copy.txt", Assert.Throws<OperationError>(() => Unpack(archive)).Message);
    });

    [Fact]
    public async Task An_archive_from_a_Mac_should_be_deployed()
    {
        var attributes = new Dictionary<string, string> { ["SCHILY.xattr.user.note"] = "a####b" };
        var archive = new Application { ["mac/config.yaml"] = "static: {files: web}", ["._mac"] = "finder", [".DS_Store"] = "finder" }
            .Pack(new PaxTarEntry(TarEntryType.RegularFile, "mac/web/mac.txt", attributes) { DataStream = new MemoryStream("apple"u8.ToArray()) });
        ((byte[])[(byte)'\n', 0, 0xff, (byte)'=']).CopyTo(archive, archive.AsSpan().IndexOf("####"u8));
        await _node.DoAsync(new { operation = "deploy_component", project = "mac", payload = archive });
        Assert.Equal("200 apple", await _node.AskAsync("/mac.txt"));
    }

    [Fact]
    public async Task A_path_that_no_folder_can_hold_should_be_refused_without_naming_a_folder_of_the_node()
    {
        var deep = string.Join('/', Enumerable.Repeat(new string('d', 239), 25));
        foreach (var (path, reason) in ((string, string)[])[(deep, "2048 bytes"), (new string('é', 200), "255 bytes"), ("web", "'web/long.txt'")])
        {
            var payload = Application.Saying("long", "x").Pack(new PaxTarEntry(TarEntryType.RegularFile, path));
            var answer = await _node.TryAsync(new { operation = "deploy_component", project = "long", payload });
            Assert.True(answer is ['4', '0', '0', ..] and { Length: < 500 } && answer.Contains(reason) && !answer.Contains(_node.Folder.Path), answer);
        }
        await _node.RefusesAsync(new { operation = "set_component_file", project = "long", file = deep, payload = "x" }, 400, "2048 bytes");
    }

    [Fact]
    [StartsProcesses]
    public async Task A_repository_should_be_fetched_by_every_form_of_reference_that_npm_takes()
    {
        var folder = Application.Saying("refs", "none").WriteTo(NewFolder());
        var shortHash = await Shell.RunAsync(folder, """
            git init -q
            for version in v1.0.0 1.2.0 v1.10.0 v2.0.0-beta.1 later; do
                printf $version > web/refs.txt; git add .; git commit -qm $version; git tag -am tag $version
            done
            mkdir -p apps/inner/web; cp config.yaml apps/inner; printf inner > apps/inner/web/refs.txt; printf head > web/refs.txt
            git add .; git commit -qm head; git rev-parse --short 1.2.0^{}
            """);
        (string Reference, string Text)[] cases =
        [
            (shortHash, "1.2.0"), ("later~2", "v1.10.0"), ("semver:1.0.0", "v1.0.0"), ("semver:1.x", "v1.10.0"), ("semver:^1.0.0", "v1.10.0"),
            ("semver:>=1.1 <1.5 || 3", "1.2.0"), ("semver:%5E2.0.0-beta", "v2.0.0-beta.1"), ("semver:later", "later"),
            ("", "head"), ("path:apps/inner", "inner"),
        ];
        foreach (var (reference, text) in cases)
        {
            await _node.DoAsync(Deployment(reference));
            Assert.Equal($"200 {text}", await _node.AskAsync("/refs.txt"));
        }
        await _node.RefusesAsync(Deployment("semver:^3"), 400, "no tag within '^3'");
        await _node.RefusesAsync(Deployment("abcdef1"), 400, "no commit 'abcdef1'");
        await _node.RefusesAsync(Deployment("later::path:apps/inner"), 400, "no folder 'apps/inner'");

        object Deployment(string reference) => new { operation = "deploy_component", project = "refs", package = $"git+file://{folder}#{reference}" };
    }

    [Fact]
    [StartsProcesses]
    public async Task Submodules_should_come_with_their_repository_or_stop_its_deployment()
    {
        var folder = NewFolder();
        Application.Saying("outer", "x").WriteTo(folder + "/outer");
        await Shell.RunAsync(folder, """
            git init -q inner; printf inner > inner/inner.txt; git -C inner add .; git -C inner commit -qm one
            cd outer; git init -q; git -c protocol.file.allow=always submodule -q add ../inner web/shared; ln -s outer.txt web/link.txt
            git add .; git commit -qm one; git archive -o ../outer.tar HEAD
            """);
        var deployment = new { operation = "deploy_component", package = $"git+file://{folder}/outer" };

        Assert.Contains("web/link.txt: links and devices are left out", await _node.TryAsync(deployment));
        Assert.Equal("200 inner", await _node.AskAsync("/shared/inner.txt"));
        Directory.Delete(folder + "/inner", recursive: true);
        await _node.RefusesAsync(deployment, 400, "web/shared");
        Assert.Equal("200 inner", await _node.AskAsync("/shared/inner.txt"));
        Assert.Contains("web/shared: the submodule is empty", await _node.TryAsync(new { operation = "deploy_component", package = folder + "/outer.tar" }));
    }

    [Fact]
    public async Task Two_tables_with_one_path_should_be_named_with_the_one_that_answers()
    {
        static Application Exporting(params string[] types) =>
            new() { ["s.graphql"] = string.Concat(types.Select(type => $"type {type} @table @export(name: \"Twin\") {{ id: ID @primaryKey }}\n")) };

        var answer = await _node.TryAsync(Exporting("Bob", "Ann").Deployment("twins"));
        Assert.Contains("'data.Ann' and 'data.Bob' are both exported as /Twin; 'data.Ann' answers", answer);
        Assert.Contains("'data.Ann' and 'data.Cy' are both exported as /Twin", await _node.TryAsync(Exporting("Cy").Deployment("third")));
        Assert.Equal("warning", (string?)(await _node.StatusAsync("twins"))["nodes"]![0]!["status"]);
    }

    private static byte[] Gzip(byte[] plain, CompressionLevel level = CompressionLevel.Optimal)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, level)) gzip.Write(plain);
        return packed.ToArray();
    }

    private string NewFolder() => _node.Folder.Below(Guid.NewGuid().ToString("N"));

    private string Unpack(byte[] archive) => ComponentArchive.Unpack(new MemoryStream(archive), NewFolder(), []);
}
