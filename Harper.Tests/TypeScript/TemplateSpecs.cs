using Harper.Tests.Support;
using Harper.Tests.WebConsole;
using Xunit;

namespace Harper.Tests.TypeScript;

/// <summary>The templates of <c>harper new</c> in Chromium. The one for React installs its packages with npm.</summary>
[StartsProcesses]
public sealed class TemplateSpecs
{
    [Fact]
    public async Task Both_templates_should_be_installable_and_work_offline() =>
        Assert.Matches(@"pass 2\s", await ConsoleBrowserSpecs.RunAsync("templates-test", ("PREFIX", Loopback.TakePrefix())));
}
