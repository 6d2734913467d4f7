using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>A new database of one name in a node and in a real PostgreSQL.</summary>
/// <param name="Ours">The address of the node.</param>
/// <param name="Real">That of PostgreSQL.</param>
internal sealed partial record DatabasePair(string Name, string Ours, string Real)
{
    public static readonly string Tools = Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "Tools");

    /// <param name="knowsUnicode">PostgreSQL classifies characters as a node does, rather than by the C locale.</param>
    public static async Task<DatabasePair> CreateAsync(Kennel kennel, string name, bool knowsUnicode = false)
    {
        var pair = new DatabasePair(name, kennel.Node.Address, await kennel.PostgresAsync());
        using PgProbe ours = await PgProbe.LogInAsync(pair.Ours), real = await PgProbe.LogInAsync(pair.Real);
        foreach (var (probe, options) in new[] { (ours, ""), (real, knowsUnicode ? " TEMPLATE template0 LC_CTYPE 'C.UTF-8'" : "") })
            Assert.True(await probe.AskAsync($"CREATE DATABASE {name}{options}") == "CREATE DATABASE; ready I", probe.Complaint);
        Assert.Equal("ALTER ROLE; ready I", await real.AskAsync($"ALTER ROLE admin IN DATABASE {name} SET search_path = public"));
        return pair;
    }

    public static void AssertSame(string expected, string actual)
    {
        // Only a node has indexes that its planner cannot use. AcceptedClauseSpecs checks these notices.
        actual = IndexNotice().Replace(actual, "");
        Assert.True(expected == actual, $"Only PostgreSQL:\n{Only(expected, actual)}\nOnly the node:\n{Only(actual, expected)}");

        static string Only(string one, string other) => string.Join('\n', one.Split('\n').Except(other.Split('\n')));
    }

    /// <summary>What a client of this database prints. Settings such as <c>NAME=value</c> may stand before the program.</summary>
    public Task<string> RunAsync(string host, params string[] command) => Kennel.RunAsync(host, "env", [$"PGDATABASE={Name}", .. command]);

    /// <summary>A new pair, in which each side has restored the dump of the other.</summary>
    public async Task<DatabasePair> SwappedByDumpAsync(Kennel kennel)
    {
        var copy = await CreateAsync(kennel, Name + "_restored");
        using var folder = new TemporaryFolder();
        foreach (var (from, to) in new[] { (Ours, Real), (Real, Ours) })
        {
            Assert.Equal("", await RunAsync(from, "pg_dump", "--no-owner", "--no-privileges", "-f", folder.Below(from)));
            var output = await copy.LoadAsync(to, folder.Below(from), "-q");
            Assert.False(output.Contains("error", StringComparison.OrdinalIgnoreCase), output);
        }

        return copy;
    }

    /// <summary>Runs a file with psql, which stops at the first error.</summary>
    public Task<string> LoadAsync(string host, string file, params string[] options) =>
        RunAsync(host, ["psql", "-X", "-v", "ON_ERROR_STOP=1", "-f", file, .. options]);

    [GeneratedRegex("""(?m)^(psql:\S+ )?NOTICE:  index "\w+" (serves only|.* makes no query faster).*\n""")]
    private static partial Regex IndexNotice();
}
