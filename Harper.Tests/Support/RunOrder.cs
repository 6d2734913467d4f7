using System.Security.Cryptography;
using System.Text;
using Harper.Tests.Support;
using Xunit;
using Xunit.v3;

// Nodes wait much, so it takes five classes at a time to keep two cores busy.
[assembly: Parallelization(MaxThreads = 5)]
[assembly: TestCollectionOrderer(typeof(RunOrder))]
[assembly: TestMethodOrderer(typeof(RunOrder))]

namespace Harper.Tests.Support;

/// <summary>
/// Starts the longest classes first, so that none of them runs alone at the end. The order is the same on every machine,
/// unless <c>HARPER_SHUFFLE</c> gives a seed for a random order of classes and their specs.
/// </summary>
internal sealed class RunOrder : ITestCollectionOrderer, ITestMethodOrderer
{
    private static readonly string? Seed = Environment.GetEnvironmentVariable("HARPER_SHUFFLE");

    private static readonly string[] Longest =
    [
        "ModelSpecs", ".PackageSpecs", ".CopySpecs", ".V5RecoverySpecs", ".ConvergenceSpecs", ".SmokeSpecs", ".TypeScriptSpecs",
        ".ConsoleBrowserSpecs", ".ClientReleaseSpecs", ".RegressionSeedSpecs", ".Simulation.SeedSpecs",
    ];

    private static readonly string[] Long =
    [
        ".Cluster.", ".Components.", ".Consensus.", ".Installing.", ".Interop.", ".Releases.", ".Residency.", ".Routing.", ".Security.", ".V5.",
        ".WebConsole.",
    ];

    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : Xunit.Sdk.ITestCollection
    {
        if (Seed is not null) return [.. testCollections.OrderBy(collection => Hash(collection.TestCollectionDisplayName))];
        return
        [
            .. testCollections
                .OrderByDescending(collection => Longest.Any(collection.TestCollectionDisplayName.Contains))
                .ThenByDescending(collection => Long.Any(collection.TestCollectionDisplayName.Contains))
                .ThenBy(collection => collection.TestCollectionDisplayName.Split('.')[^1], StringComparer.Ordinal),
        ];
    }

    /// <summary>The runner's own order depends on the path of the clone, so a failure could not be reproduced elsewhere.</summary>
    public IReadOnlyCollection<TTestMethod?> OrderTestMethods<TTestMethod>(IReadOnlyCollection<TTestMethod?> testMethods)
        where TTestMethod : Xunit.Sdk.ITestMethod => [.. testMethods.OrderBy(method => Hash(method?.MethodName))];

    private static long Hash(string? name) => BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(Seed + name)));
}
