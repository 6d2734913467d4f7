using Harper.Tests.Support;
using Xunit;
using Xunit.v3;

// Nodes wait much, so it takes five classes at a time to keep two cores busy.
[assembly: Parallelization(MaxThreads = 5)]
[assembly: TestCollectionOrderer(typeof(RunOrder))]

namespace Harper.Tests.Support;

/// <summary>Starts the longest classes first, so that none of them runs alone at the end. The order is the same in every run.</summary>
internal sealed class RunOrder : ITestCollectionOrderer
{
    private static readonly string[] Longest = ["ModelSpecs", ".PackageSpecs", ".CopySpecs", ".V5RecoverySpecs", ".ConvergenceSpecs", ".SmokeSpecs"];

    private static readonly string[] Long =
        [".Cluster.", ".Components.", ".Consensus.", ".Installing.", ".Interop.", ".Residency.", ".Routing.", ".Security.", ".V5.", ".WebConsole."];

    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : Xunit.Sdk.ITestCollection =>
    [
        .. testCollections
            .OrderByDescending(collection => Longest.Any(collection.TestCollectionDisplayName.Contains))
            .ThenByDescending(collection => Long.Any(collection.TestCollectionDisplayName.Contains))
            .ThenBy(collection => collection.TestCollectionDisplayName.Split('.')[^1], StringComparer.Ordinal),
    ];
}
