using Harper.Tests.Installing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Architecture;

[StartsProcesses]
public sealed class NewFileSpecs
{
    [Fact]
    public Task New_files_should_pass_the_formatter_the_linter_and_the_type_checker() => Shell.RunAsync(Repository.Root, "./lint.sh");
}
