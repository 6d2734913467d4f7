using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Installing;

/// <summary>The packages of this build, and the tool installed from them, outside the repository.</summary>
public sealed class Packages : IAsyncLifetime
{
    /// <summary>What is installed after this command leaves the user's own tools, sources and cache alone.</summary>
    public const string OwnHome = "mkdir -p home; export HOME=$PWD/home DOTNET_CLI_HOME=$PWD/home; unset XDG_DATA_HOME XDG_CONFIG_HOME NUGET_PACKAGES";

    internal TemporaryFolder Folder { get; } = new();

    public string Feed => Folder.Below("packages");

    public async ValueTask InitializeAsync() => await Shell.RunAsync(Folder.Path, $"""
        dotnet pack '{Repository.Root}/harper.sln' -c {Shell.Configuration} --no-build -m:1 -o packages -p:PublishDir="$PWD/publish/"
        {OwnHome}
        '{Repository.Root}/install.sh' packages
        ln -s home/.dotnet/tools tools
        # A key of the real length takes each node seconds to make.
        sed -i 's/key-bits = 4096/key-bits = {LongRun.Scale(2048, 4096)}/' $(find tools/ -name harper.hocon)
        # The usual run puts the same assemblies in, compiled ahead. Otherwise some thirty processes would each compile them again.
        for file in $(find tools/ -name harper.dll -o -name Harper.Actors.dll -o -name Harper.Core.dll -o -name 'Akka*.dll' -o -name 'Spectre.Console*.dll' \
          -o -name System.CommandLine.dll -o -name YamlDotNet.dll -o -name Google.Protobuf.dll); do
          [ {LongRun.Scale(0, 1)} = 1 ] || cp '{AppContext.BaseDirectory}'"$(basename "$file")" "$file"
        done
        """);

    public ValueTask DisposeAsync()
    {
        Folder.Dispose();
        return ValueTask.CompletedTask;
    }
}

/// <summary>Each package does its main job where a user has installed it. The long run also builds them from a clone.</summary>
[StartsProcesses]
public sealed partial class PackageSpecs(Packages packages) : IClassFixture<Packages>
{
    private const string PublishAndRun = "dotnet publish -warnaserror -p:RunAnalyzers=false -o out; dotnet out/program.dll";

    private const string ListNativeParts =
        "find out/ -name 'ClearScriptV8.*.so' -printf '%f\\n' -o -path '*/native/*rocksdb*' -print | sed 's|.*/runtimes/||' | LC_ALL=C sort | xargs";

    public static TheoryData<string> Sources => LongRun.IsOn ? ["package", "clone"] : ["package"];

    [Theory]
    [InlineData("harper", "")]
    [InlineData("Harper.Client", "Microsoft.Extensions.Diagnostics.HealthChecks System.Linq.AsyncEnumerable System.Text.Json")]
    [InlineData("Harper.Embedded", "Harper.Client")]
    [InlineData("Harper.Aspire.Hosting", "Aspire.Hosting Harper.Embedded")]
    public void A_package_should_describe_itself_and_depend_on_little(string id, string dependencies)
    {
        using var package = ZipFile.OpenRead(Path.Combine(packages.Feed, $"{id}.{Harper.Host.Version.Text}.nupkg"));
        var facts = XDocument.Load(package.GetEntry(id + ".nuspec")!.Open()).Descendants().ToLookup(element => element.Name.LocalName);
        Assert.Equal("Apache-2.0", facts["license"].Single().Value);
        Assert.Contains("Harper", facts["description"].Single().Value);
        Assert.All([facts["readme"].Single().Value, "LICENSE", "NOTICE"], file => Assert.NotNull(package.GetEntry(file)));
        Assert.Equal(dependencies, string.Join(' ', facts["dependency"].Select(dependency => dependency.Attribute("id")!.Value).Distinct().Order()));
        foreach (var assembly in package.Entries.Where(entry => entry.Name.StartsWith("harper.", StringComparison.OrdinalIgnoreCase) && Path.GetExtension(entry.Name) == ".dll"))
        {
            using var bytes = new BinaryReader(assembly.Open());
            using var image = new PEReader(new MemoryStream(bytes.ReadBytes((int)assembly.Length)));
            var hasSymbols = image.ReadDebugDirectory().Any(entry => entry.Type == DebugDirectoryEntryType.EmbeddedPortablePdb);
            Assert.True(hasSymbols || package.GetEntry(Path.ChangeExtension(assembly.FullName, "pdb")) is not null, assembly.FullName);
        }
        Assert.Equal(id is "harper" or "Harper.Embedded", package.Entries.Any(entry => entry.FullName.Contains("/licenses/Akka/", StringComparison.Ordinal)));
    }

    /// <summary>R-P2P-01, 03, 04, 06, 09, R-GOS-01 to 03, R-SYN-04, R-TXN-05, 13, 14.</summary>
    [Theory, MemberData(nameof(Sources))]
    public async Task The_tool_should_run_the_demonstration(string source)
    {
        var folder = source == "clone" ? packages.Folder.Below("piped") : packages.Folder.Path;
        var install = $"{Packages.OwnHome}; bash -s 'file://{Repository.Root}' < '{Repository.Root}/install.sh'; ln -s home/.dotnet/tools tools";
        if (source == "clone") await Shell.RunAsync(folder, install, minutes: 30);
        var output = await Shell.RunAsync(folder, "tools/harper demo --exit");
        Assert.All(["three was introduced to two only", "airports on every node", "Every check held"], line => Assert.Contains(line, output));
    }

    [Fact]
    public Task The_first_page_of_the_manual_should_be_a_true_transcript() =>
        FollowFirstPageAsync(packages.Folder.Below("first"), packages.Folder.Below("tools"), Path.Combine(Repository.Root, "Harper.Host", "Demo"));

    [Fact]
    public Task The_example_of_the_readme_should_read_on_one_node_what_it_wrote_on_another() =>
        FollowAsync("README.md", leastSteps: 6, packages.Folder.Below("readme"), $"PATH='{packages.Folder.Below("tools")}':$PATH");

    /// <summary>The page also needs psql.</summary>
    /// <param name="program">The folder with the command.</param>
    internal static Task FollowFirstPageAsync(string folder, string program, string dataSet) =>
        FollowAsync("docs/start/getting-started.md", leastSteps: 9, folder, $"ln -s '{dataSet}' Demo; PATH='{program}':$PATH");

    /// <summary>A reader waits where the script tries again, until a command prints the lines of the page.</summary>
    private static async Task FollowAsync(string path, int leastSteps, string folder, string preparation)
    {
        var page = Loopback.Renumbered(File.ReadAllText(Path.Combine(Repository.Root, path)));
        var steps = Step().Matches(page);
        Assert.True(steps.Count >= leastSteps);
        await Shell.RunAsync(folder, preparation + "\n" + """
            HOME=$PWD
            trap 'for node in ~/hdb*; do harper stop --ROOTPATH $node || true; done; kill $(jobs -p) 2>/dev/null || true; wait' EXIT
            touch background
            plain() { sed -E "s#$PWD#/home/you#g; s/Harper [0-9][^)]*//; /^(\.\.\.)?$/d"; }
            step() {
              local end=$((SECONDS + 180)) seen=$(mktemp -p .)
              [[ $1 != *'&' ]] || seen=background
              eval "$1" > "$seen" 2>&1 || true
              while grep -vxFf <(cat "$seen" background | plain) <(plain <<< "$2") > missing; do
                [ $SECONDS -lt $end ] || { echo "$1 printed"; cat "$seen"; echo "without"; cat missing; exit 1; }
                sleep 0.5
                [[ $1 == *'&' ]] || eval "$1" > "$seen" 2>&1 || true
              done
            }

            """ + string.Join('\n', steps.Select(step => $"step {Quoted(step.Groups["command"].Value)} {Quoted(step.Groups["output"].Value)}")));

        static string Quoted(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }

    [Theory, MemberData(nameof(Sources))]
    public async Task A_program_should_embed_nodes_beside_its_own_libraries_and_culture(string source)
    {
        var output = await RunProgramAsync(source, "Harper.Embedded", Program("EmbeddingProgram.txt"),
            """<PackageReference Include="YamlDotNet" Version="13.7.1" />""", script: $"{PublishAndRun}; {ListNativeParts}");
        Assert.EndsWith("\nClearScriptV8.linux-x64.so linux-x64/native/librocksdb.so\n", output);
        Assert.Contains("The program has YamlDotNet 13", output);
        Assert.Contains("The second node has Item { Id = Idle, Price = 1,5 }", output);
    }

    [LongRunFact]
    public async Task A_program_that_embeds_a_node_should_get_the_native_parts_of_the_platform_that_it_names()
    {
        foreach (var source in new[] { "package", "clone" })
        {
            var output = await RunProgramAsync(source, "Harper.Embedded", "return 0;", script: $"""
                dotnet publish -r linux-arm64 -o out >/dev/null; {ListNativeParts}; rm -r out
                dotnet publish -p:HarperNodeRuntime=all -o out >/dev/null; ls out/harper-node/runtimes/*/native/*rocksdb.* | wc -l
                """);
            Assert.Equal("linux-arm64/native/librocksdb.so\n5\n", output);
        }
    }

    [Fact]
    public async Task The_tool_should_have_only_the_native_parts_of_its_platform() => Assert.Equal(
        "ClearScriptV8.linux-x64.so linux-x64/native/librocksdb.so\n",
        await Shell.RunAsync(packages.Folder.Below("parts"), $"ln -s ../tools out; {ListNativeParts}"));

    [Theory, MemberData(nameof(Sources))]
    public async Task A_program_should_reach_a_node_with_the_client_alone(string source)
    {
        await using var node = await SecuredNode.StartAsync("127.17.3.9");
        var example = File.ReadAllText(Path.Combine(Repository.Root, "docs", "guides", "dotnet.md")).Split("```csharp")[1].Split("```")[0];
        var program = example.Replace("127.0.0.1", "127.17.3.9", StringComparison.Ordinal).Replace("args[0]", $"\"{SecuredNode.Password}\"", StringComparison.Ordinal);
        Assert.Contains("Dog { Id = rex, Name = Rex, Age = 4 }", await RunProgramAsync(source, "Harper.Client", program));
    }

    [Fact]
    public async Task Installing_should_register_the_libraries_and_keep_the_tool_when_it_fails()
    {
        var output = await Shell.RunAsync(packages.Folder.Path, $"""
            {Packages.OwnHome}
            mkdir -p damaged; echo nothing > damaged/harper.9.0.0.nupkg
            for source in damaged missing; do '{Repository.Root}/install.sh' $source || echo "ended with $?"; done
            dotnet nuget list source; ls home/.local/share/harper/packages tools/
            """);
        string[] expected = ["the installed one stays\nended with 1", "no git URL\nended with 1", "harper [Enabled]", "Harper.Client.", "tools/:\nharper"];
        Assert.All(expected, part => Assert.Contains(part, output));
    }

    /// <summary>The analyzers of the build stand for the trimmer in the usual run, which only looks at the package.</summary>
    [Theory, InlineData("8"), InlineData("11")]
    public async Task The_client_should_be_marked_as_trimmable(string version)
    {
        using var package = ZipFile.OpenRead(Path.Combine(packages.Feed, $"Harper.Client.{Harper.Host.Version.Text}.nupkg"));
        using var assembly = new StreamReader(package.GetEntry($"lib/net{version}.0/Harper.Client.dll")!.Open());
        Assert.Contains("IsTrimmable", await assembly.ReadToEndAsync());
    }

    [LongRunFact]
    public Task The_client_should_serve_a_trimmed_program() => RunWithoutReflectionAsync("8", "PublishTrimmed");

    [LongRunFact]
    public Task The_client_should_serve_a_native_program() => RunWithoutReflectionAsync("11", "PublishAot");

    private async Task RunWithoutReflectionAsync(string version, string mode)
    {
        await using var node = await SecuredNode.StartAsync("127.17.3.10");
        var output = await RunProgramAsync(
            "package", "Harper.Client", Program("TrimmedProgram.txt"),
            $"""<PackageReference Include="Microsoft.Extensions.DependencyInjection" Version="{(version == "8" ? 10 : 11)}.0.0" />""",
            $"<TargetFramework>net{version}.0</TargetFramework><{mode}>true</{mode}><Nullable>enable</Nullable><TrimmerSingleWarn>false</TrimmerSingleWarn>",
            $"dotnet publish --use-current-runtime -warnaserror -o out; ls -l out/program; out/program http://127.17.3.10:9925 '{SecuredNode.Password}'");
        Assert.Contains($".NET {version}: 5, 1, Rex5, 0.3, Total {{ IsOld = False, Count = 2 }}, Small, 5, Rex, number, 1", output);
    }

    [Fact]
    public async Task The_program_that_an_app_host_starts_should_tell_its_version()
    {
        var built = Path.Combine(AppContext.BaseDirectory, "harper-node", "harper.dll");
        Assert.Contains(Harper.Host.Version.Text, await Shell.RunAsync(packages.Folder.Path, $"dotnet '{built}' version"));
    }

    /// <summary>Aspire's orchestrator is too large a download for the usual run.</summary>
    [LongRunFact]
    public async Task An_app_host_should_start_a_cluster_of_three()
    {
        // The orchestrator looks for a container engine, which it does not need and must not find.
        var output = await RunProgramAsync("package", "Harper.Aspire.Hosting", Program("AppHostProgram.txt"), "", "<NoWarn>ASPIRE012</NoWarn>", """
            export ASPIRE_CLI_TELEMETRY_OPTOUT=true ASPIRE_HOME=$PWD/home
            dotnet tool install Aspire.Cli --version 17.0.0 --tool-path cli
            PATH=$PATH:$PWD/cli dotnet build -o out; mkdir path; ln -s "$(command -v dotnet)" path
            export ASPIRE_VERSION_CHECK_DISABLED=true
            run() { env PATH="$PWD/path" DOCKER_HOST="unix://$PWD/none" Parameters__harper-password='a b;c=1234' dotnet out/program.dll "$@"; }
            mkdir -p kept/harper-1; printf 'node:\n  hostname: 2000.localhost\n' > kept/harper-1/harper-config.yaml
            run; run network=127.17.4; run folder="$PWD/kept"; run folder="$PWD/kept"
            """, sdk: "Aspire.AppHost.Sdk/17.0.0");
        Assert.Equal([1, 1, 1, 1, 1, 1, 1, 1, 1, 2, 2, 2], output.Split('\n').Where(line => line.Contains(" has dogs: ")).Select(line => line[^1] - '0'));
        Assert.All(["harper-3 at http://127.17.4.3:9925 ", "harper-3 at http://127.0.0.1:"], place => Assert.Contains(place, output));
        Assert.Equal(6, output.Split('\n').Count(line => line.Contains(":9925 has dogs: ")));
    }

    private static string Program(string name) => File.ReadAllText(Path.Combine(Repository.Root, "Harper.Tests", "Installing", name));

    /// <summary>The program has a cache of its own, because the user's would keep an earlier build with the same version.</summary>
    private async Task<string> RunProgramAsync(
        string source, string library, string program, string references = "", string properties = "",
        string script = PublishAndRun, string sdk = "Microsoft.NET.Sdk")
    {
        using var folder = new TemporaryFolder();
        references += source == "clone"
            ? $"""<ProjectReference Include="{await CloneAsync()}/{library}/{library}.csproj" />"""
            : $"""<PackageReference Include="{library}" Version="{Harper.Host.Version.Text}" />""";
        File.WriteAllText(folder.Below("Program.cs"), program);
        File.WriteAllText(folder.Below("program.csproj"), $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <NuGetAudit>false</NuGetAudit>
                <RestorePackagesPath>{packages.Folder.Below("cache")}</RestorePackagesPath>
                <RestoreAdditionalProjectSources>{packages.Feed}</RestoreAdditionalProjectSources>
                {properties}
              </PropertyGroup>
              <ItemGroup>{references}</ItemGroup>
            </Project>
            """);
        return await Shell.RunAsync(folder.Path, script, minutes: LongRun.Scale(10, 30));
    }

    private async Task<string> CloneAsync()
    {
        await Shell.RunAsync(packages.Folder.Path, $"[ -d clone ] || git clone --depth 1 'file://{Repository.Root}' clone");
        return packages.Folder.Below("clone");
    }

    [GeneratedRegex(@"^\$ (?<command>(.*\\\n)*.*)\n(?<output>((?!\$ |```).*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Step();
}
