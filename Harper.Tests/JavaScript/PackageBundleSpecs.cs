using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.JavaScript;

[StartsProcesses]
public sealed class PackageBundleSpecs
{
    [Fact]
    public Task The_committed_bundle_should_be_what_the_pinned_packages_give() =>
        Shell.RunAsync(Path.Combine(Repository.Root, "Harper.Host", "JavaScript", "Packages"), "./run.sh --check");
}
