using System.Reflection;
using System.Text.RegularExpressions;
using Harper.Tests.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Releases.Client;

internal enum Upgrade
{
    /// <summary>The program is compiled against today's client.</summary>
    Recompiled,

    /// <summary>It was compiled before, and only gets today's library.</summary>
    NewLibrary,

    /// <summary>It keeps the client of its release, and only the node is today's.</summary>
    NewNode,
}

/// <summary>The specs that came with each released client pass today, in each way in which a program meets an upgrade.</summary>
[StartsProcesses]
public sealed partial class ClientReleaseSpecs
{
    /// <summary>The assertions that no longer hold, each with what takes its place. In each, the two releases disagree.</summary>
    private static readonly (string Commit, string Then, string Now)[] Superseded =
    [
        // A transaction is all or nothing, so one that deletes a missing record fails.
        ("edfe713", """Delete(others, "c").CommitAsync();""", """Delete(others, "a").CommitAsync();"""),
        ("edfe713", "Assert.Equal([1, 2, 1, 0], results", "Assert.Equal([1, 2, 1, 1], results"),
        // A node computes these.
        ("edfe713", "Assert.All(predicates, predicate =>", "Assert.All(predicates[^1..], predicate =>"),
        ("edfe713", "Assert.Throws<NotSupportedException>(() => dogs.Take(1).Where(dog => dog.IsGood));", ""),
        // The program computes these, as in edfe713.
        ("355cc100", "[Fact]\n    public async Task What_a_node_cannot_compute", "public async Task What_a_node_cannot_compute"),
        ("355cc100", "await rows.CountAsync(row => row.Never == null)", "await rows.Where(row => row.Never == null).CountAsync()"),
        ("355cc100", "await seen.Take(5).CountAsync(line => line.Total == 7)", "await seen.Take(5).Where(line => line.Total == 7).CountAsync()"),
        // A delegate sees 0 for an attribute that a record lacks, as in edfe713.
        ("355cc100", "await pets.CountAsync(pet => pet.Age == 0)", "await pets.Where(pet => pet.Age == 0).CountAsync()"),
        // An upsert gives a new key to a record whose key was never set, as in 355cc100.
        ("c0d05b8a", "[Fact]\n    public async Task An_upsert_should_write_under_zero", "public async Task An_upsert_should_write_under_zero"),
    ];

    /// <summary>Today's forms of these run with every build, and they take long.</summary>
    private static readonly string[] Dear =
        ["EmbeddedNodeSpecs", "Every_comparison", "Generated_queries", "A_query_should_find", "A_long_answer", "Filters_orders", "A_quotient"];

    /// <summary>These files are no programs of their release: they compile others, from today's repository and against today's client.</summary>
    private static readonly string[] Compiling = ["Compiler.cs", "DelegateSpecs.cs", "FetchingSpecs.cs", "ProgramOperatorSource.cs"];

    private static readonly string[] Releases = ["edfe713", "355cc100", "c0d05b8a", "c732892a", "55334727"];

    public static TheoryData<string> AllReleases => [.. Releases];

    [Theory, MemberData(nameof(AllReleases))]
    public async Task The_specs_of_a_release_should_pass_when_they_are_compiled_again(string commit)
    {
        var sources = SourcesOf(commit, await ClientRelease.OfAsync(commit));
        await RunAsync(Compiler.Load(new Compiler { Level = Microsoft.CodeAnalysis.OptimizationLevel.Debug }.Build(sources)), Upgrade.Recompiled);
    }

    /// <summary>The releases between the first and the last cost minutes. The usual run only compiles their specs again.</summary>
    public static TheoryData<string> BuiltReleases => LongRun.IsOn ? AllReleases : [Releases[0], Releases[^1]];

    [Theory, MemberData(nameof(BuiltReleases))]
    public async Task The_built_specs_of_a_release_should_pass_with_its_own_client_and_with_that_of_today(string commit)
    {
        var release = await ClientRelease.OfAsync(commit);
        var specs = new Compiler { Client = release.Library }.Build(SourcesOf(commit, release));
        await RunAsync(Compiler.Load(specs, release.Library), Upgrade.NewNode);
        await RunAsync(Compiler.Load(specs), Upgrade.NewLibrary);
    }

    /// <summary>The specs get addresses and a namespace of their own. All calls take the network, since the way in process has today's types.</summary>
    private static List<string> SourcesOf(string commit, ClientRelease release)
    {
        var (client, embedded) = (Loopback.TakePrefix(), Loopback.TakePrefix());
        var files = release.Files("Harper.Tests/Client/", ".cs").Where(file => !Compiling.Contains(Path.GetFileName(file.Path)));
        var sources = files.Select(file => OwnConnection().Replace(file.Text, """
            (IHarperConnection)Activator.CreateInstance(
                typeof(HarperClient).Assembly.GetType("Harper.Client.HttpConnection")!,
                new HarperClientOptions { Urls = [Url], Username = "admin", Password = SecuredNode.Password })!
            """)
            .Replace("namespace Harper.Tests.Client", "namespace Harper.Tests.Released", StringComparison.Ordinal)
            .Replace("127.17.1.", client + ".", StringComparison.Ordinal).Replace("127.17.2.", embedded + ".", StringComparison.Ordinal)).ToList();
        foreach (var (_, then, now) in Superseded.Where(change => change.Commit == commit))
        {
            var place = sources.FindIndex(source => source.Contains(then, StringComparison.Ordinal));
            Assert.True(place >= 0, $"{commit} has no '{then}'");
            sources[place] = sources[place].Replace(then, now, StringComparison.Ordinal);
        }
        return sources;
    }

    private static async Task RunAsync(Assembly specs, Upgrade upgrade)
    {
        var node = (IAsyncLifetime)Activator.CreateInstance(specs.GetType("Harper.Tests.Released.ClientNode")!)!;
        await node.InitializeAsync();
        await using var running = node;
        var (failures, count) = (new List<string>(), 0);
        foreach (var method in specs.GetTypes().SelectMany(type => type.GetMethods()).Where(method => method.IsDefined(typeof(FactAttribute))))
        {
            var name = $"{method.DeclaringType!.Name}.{method.Name}";
            // An embedded node brings today's client.
            if (upgrade == Upgrade.NewNode && name.StartsWith("Embedded", StringComparison.Ordinal)) continue;
            if (!LongRun.IsOn && Array.Exists(Dear, dear => name.Contains(dear, StringComparison.Ordinal))) continue;
            foreach (var row in RowsOf(method))
            {
                count++;
                var type = method.DeclaringType!;
                var spec = type.GetConstructor([]) is null ? Activator.CreateInstance(type, node) : Activator.CreateInstance(type);
                if (spec is IAsyncLifetime prepared) await prepared.InitializeAsync();
                var failure = await Record.ExceptionAsync(
                    () => method.Invoke(spec, BindingFlags.DoNotWrapExceptions, null, row, null) as Task ?? Task.CompletedTask);
                (spec as IDisposable)?.Dispose();
                if (failure is not null) failures.Add($"{upgrade}: {name}({string.Join(", ", row)}): {failure}");
            }
        }
        Assert.True(count > 10 && failures.Count == 0, $"{failures.Count} of {count} failed\n{string.Join('\n', failures)}");
    }

    private static IEnumerable<object?[]> RowsOf(MethodInfo method) => method.GetParameters().Length == 0 ? [[]]
        : method.GetCustomAttribute<MemberDataAttribute>() is not { } data ? method.GetCustomAttributes<InlineDataAttribute>().Select(row => row.Data)
        : ((IEnumerable<ITheoryDataRow>)method.DeclaringType!.GetProperty(data.MemberName)!.GetValue(null)!).Select(row => row.GetData());

    [GeneratedRegex(@"new LocalConnection\(.*""tmp""\)\)")]
    private static partial Regex OwnConnection();
}
