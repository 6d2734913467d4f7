using System.Reflection.PortableExecutable;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Installing;

/// <summary>The archives, the image and the Debian package of <c>deploy/package.sh</c>, used as people use them.</summary>
[StartsProcesses]
public sealed class DownloadSpecs(ITestOutputHelper figures) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("linux-mips", "linux-mips is no platform")]
    [InlineData("win-x64 image", "only Linux has an image")]
    [InlineData("native folder --runtime 10.0.16", "'10.0.16' is not a version of .NET 11")]
    [InlineData("native folder --runtime latest", "'latest' is not a version of .NET 11")]
    [InlineData("--from nowhere", "nowhere has no harper.dll")]
    public async Task What_cannot_be_built_should_be_refused_before_anything_is_written(string arguments, string cause)
    {
        var output = await Shell.RunAsync(_folder.Path, $"'{Repository.Root}/deploy/package.sh' -o out {arguments} || echo ended with $?; ls");
        Assert.Contains(cause, output, StringComparison.Ordinal);
        Assert.EndsWith("\nended with 1\n", output, StringComparison.Ordinal);
    }

    [LongRunFact]
    public async Task Each_archive_should_be_small_and_compiled_ahead_for_its_platform_and_have_its_licences()
    {
        // Compiled code names its processor, mixed with a number for its system.
        int[] machines = [0x8664 ^ 0x7b79, 0xaa64 ^ 0x7b79, 0x8664, 0xaa64 ^ 0x4644, 0x8664 ^ 0x4644];
        foreach (var (platform, machine) in Downloads.Platforms.Zip(machines))
        {
            var (archive, program) = (await Downloads.ArchiveAsync(platform), await Downloads.ProgramAsync(platform));
            await Shell.RunAsync(Path.GetDirectoryName(archive)!, $"grep -F '{Path.GetFileName(archive)}' SHA256SUMS | sha256sum --check");
            Assert.InRange(new FileInfo(archive).Length, 1, 100_000_000);

            using var core = new PEReader(File.OpenRead(Path.Combine(program, "Harper.Core.dll")));
            Assert.Equal(machine, (int)core.PEHeaders.CoffHeader.Machine);
            Assert.Single(Directory.GetFiles(program, "*rocksdb*"));
            Assert.False(Directory.Exists(Path.Combine(program, "runtimes")));
            Assert.All(Directory.GetFiles(program, "ClearScriptV8.*"), file => Assert.Contains($"V8.{platform}.", file, StringComparison.Ordinal));
            await Shell.RunAsync(program, $"""
                {(platform == "win-x64" ? "test -s harper.exe" : "test -x harper")}
                ls LICENSE NOTICE README.txt Demo/airports.csv docs/start/getting-started.md licenses/Microsoft.ClearScript.V8/V8/LICENSE.txt
                ls licenses/Microsoft.NETCore.App.Runtime.{platform}/THIRD-PARTY* licenses/Microsoft.AspNetCore.App.Runtime.{platform}/THIRD-PARTY*
                """);
        }
    }

    [LongRunFact]
    public async Task All_machine_code_for_a_Mac_with_an_Arm_processor_should_be_signed()
    {
        var program = await Downloads.ProgramAsync("osx-arm64");
        var command = Path.Combine(program, "harper");
        Assert.All(Directory.GetFiles(program, "*.dylib").Append(command), file => Assert.True(MachSignature.Holds(File.ReadAllBytes(file)), file));

        var changed = File.ReadAllBytes(command);
        changed[changed.Length / 2]++;
        Assert.False(MachSignature.Holds(changed));
    }

    [LongRunFact]
    public async Task The_archive_should_pass_the_demonstration_on_a_bare_Debian_for_a_user_who_is_not_root()
    {
        var output = await OnBareDebianAsync(await Downloads.ArchiveAsync("linux-x64"), "libssl3 xz-utils", """
            useradd --create-home guest
            runuser -u guest -- bash -ec '
              cd
              if command -v dotnet; then exit 1; fi
              TIMEFORMAT="unpacked in %R s, with %U s of CPU"; time tar xf /opt/*.tar.xz
              echo $(stat -c %s /opt/*.tar.xz) bytes packed, $(du -sb harper-* | cut -f 1) unpacked
              TIMEFORMAT="ran for %R s, with %U s and %S s of CPU"; time harper-*/harper demo --exit'
            """);
        figures.WriteLine(output);
        Assert.Contains("Every check held", output, StringComparison.Ordinal);
    }

    [LongRunFact]
    public async Task The_first_page_of_the_manual_should_work_from_the_archive()
    {
        var program = await Downloads.ProgramAsync("linux-x64");
        await PackageSpecs.FollowFirstPageAsync(_folder.Path, program, Path.Combine(program, "Demo"));
    }

    /// <summary>No systemd runs here, because it would need control groups of the machine. It only reads the unit.</summary>
    [LongRunFact]
    public async Task The_Debian_package_should_install_a_node_on_a_bare_Debian_and_keep_its_data_when_it_is_purged()
    {
        var package = Directory.GetFiles(await Downloads.FolderAsync("linux-x64"), "*_amd64.deb").Single();
        var output = await OnBareDebianAsync(package, "adduser ca-certificates procps systemd", """
            dpkg --install /opt/*.deb
            systemctl enable harper
            cd /var/lib/harper
            as_service() { runuser -u harper -- "$@"; }
            echo "systemd finds: '$(as_service systemd-analyze verify --man=no harper.service 2>&1)'"
            trap 'pkill -KILL -F hdb/hdb.pid 2>/dev/null || true' ERR
            HDB_ADMIN_USERNAME=admin HDB_ADMIN_PASSWORD=secret NODE_HOSTNAME=127.0.0.1 as_service harper start
            as_service harper sql 'SELECT 6 * 7 AS answer'
            as_service harper stop
            dpkg --purge harper-dotnet
            test ! -e /usr/lib/harper -a ! -L /etc/systemd/system/multi-user.target.wants/harper.service -a -d hdb/database
            """);
        Assert.All(["systemd finds: ''", "42", "are kept"], part => Assert.Contains(part, output, StringComparison.Ordinal));
    }

    [LongRunFact]
    public async Task A_node_of_the_archive_should_run_applications_in_both_languages_also_after_a_restart()
    {
        var output = await WithNodeAsync(await Downloads.ProgramAsync("linux-x64"), """
            harper new sharp --language csharp
            dotnet build sharp -warnaserror
            harper deploy sharp
            summary
            harper drop_component project=sharp
            harper new script --language javascript
            harper deploy script
            harper restart
            summary
            """);
        Assert.Equal(2, output.Split("Records in the table: 0").Length - 1);
    }

    [LongRunFact]
    public async Task An_archive_without_V8_should_name_what_JavaScript_lacks_and_serve_all_else()
    {
        var output = await WithNodeAsync(await CopyWithoutAsync("ClearScriptV8.*"), """
            harper new script --language javascript
            harper deploy script || echo refused
            harper sql 'SELECT 6 * 7 AS answer'
            """);
        Assert.All(["Microsoft.ClearScript.V8.Native.linux-x64", "refused", "42"], part => Assert.Contains(part, output, StringComparison.Ordinal));
    }

    [LongRunFact]
    public async Task A_program_without_RocksDB_for_its_platform_should_say_so()
    {
        var output = await Shell.RunAsync(await CopyWithoutAsync("librocksdb.so"), $"""
            HDB_ADMIN_USERNAME=admin HDB_ADMIN_PASSWORD=secret ./harper run --ROOTPATH $PWD/hdb --NODE_HOSTNAME {Loopback.TakePrefix()}.1 || echo ended with $?
            """);
        Assert.Contains("harper: this build has no RocksDB that loads on linux-x64", output, StringComparison.Ordinal);
        Assert.EndsWith("ended with 74\n", output, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", output, StringComparison.Ordinal);
    }

    [LongRunFact]
    public async Task The_image_should_serve_as_its_user_on_a_root_that_is_read_only_and_keep_its_rows_in_the_volume()
    {
        await using var node = new ImageNode(await Downloads.ImageAsync("linux-x64"), $"{Loopback.TakePrefix()}.1");
        await node.StartAgainAsync();
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await node.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = "rex" } } });

        var inside = await node.ExecuteAsync("""
            sh -ec 'id; touch /app/new || true; cat $ROOTPATH/hdb.pid; echo; sh /app/probe.sh /health; grep -c BEGIN /etc/ssl/certs/ca-certificates.crt'
            """);
        Assert.Matches(@"^uid=1900\(harper\) gid=1900\(harper\).*\n.*Read-only file system\n1\s+\d{3}\n$", inside);
        await node.ExecuteAsync("sh -ec 'harper new /tmp/script -l javascript; harper deploy /tmp/script'");

        await node.KillAsync();
        await node.StartAgainAsync();
        Assert.Contains("rex", await node.ExecuteAsync("harper sql 'SELECT id FROM dog'"), StringComparison.Ordinal);
        node.Terminate();
        Assert.Equal(0, await node.EndAsync());
    }

    /// <summary>The other processor's programs cannot run here.</summary>
    [LongRunFact]
    public async Task The_image_for_arm64_should_have_that_processors_programs_and_the_same_settings()
    {
        var (arm, x64) = (await Downloads.ImageAsync("linux-arm64"), await Downloads.ImageAsync("linux-x64"));
        Assert.Equal("linux-arm64\nlinux-arm64\nlinux-arm64\narm64\n", await Shell.RunAsync(arm, $"""
            source '{Repository.Root}/deploy/facts.sh'
            for program in app/harper usr/bin/curl bin/dash; do platform_of rootfs/$program; done
            jq -r '.manifests[].platform.architecture' ../index.json
            diff <(jq .process config.json) <(jq .process '{x64}/config.json')
            """));
    }

    [LongRunFact]
    public async Task A_line_of_the_Dockerfile_that_the_script_would_miss_should_be_refused()
    {
        var output = await Shell.RunAsync(_folder.Path, $"""
            (cat '{Repository.Root}/Dockerfile'; echo 'RUN touch /new') | jq -R -s -f '{Repository.Root}/deploy/image/dockerfile.jq' || true
            """);
        Assert.Contains("does not know this line of the Dockerfile: RUN touch /new", output, StringComparison.Ordinal);
    }

    private Task<string> OnBareDebianAsync(string file, string packages, string script) =>
        Shell.RunAsync(_folder.Path, $"'{Repository.Root}/Harper.Tests/Installing/bare.sh' '{file}' {packages} <<'END'\n{script}\nEND", minutes: 20);

    private async Task<string> CopyWithoutAsync(string files)
    {
        await Shell.RunAsync(_folder.Path, $"cp -al '{await Downloads.ProgramAsync("linux-x64")}' program; rm program/{files}");
        return _folder.Below("program");
    }

    /// <summary>Runs a script while a node of the program runs in the background. <c>summary</c> asks the resource that every template has.</summary>
    private Task<string> WithNodeAsync(string program, string script)
    {
        var address = $"{Loopback.TakePrefix()}.1";
        TestNode.GiveKey(_folder.Below("hdb"));
        return Shell.RunAsync(_folder.Path, $$"""
            export PATH='{{program}}':$PATH ROOTPATH=$PWD/hdb HDB_ADMIN_USERNAME=admin HDB_ADMIN_PASSWORD=secret
            summary() { curl -fs --noproxy '*' --retry 120 --retry-delay 1 --retry-all-errors -u admin:secret http://{{address}}:9926/Summary; }
            trap 'harper stop' EXIT
            harper start --NODE_HOSTNAME {{address}}
            {{script}}
            """);
    }
}
