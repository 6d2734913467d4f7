using Harper.Core.Components;
using Harper.Core.Operations;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>The decisions about components that need no node.</summary>
public sealed class ComponentRuleSpecs
{
    [Theory]
    [InlineData("@scope/shop@1.2", "Registry @scope/shop@1.2 HEAD")]
    [InlineData("https://example.com/shop.tgz", "Registry https://example.com/shop.tgz HEAD")]
    [InlineData("owner/shop#semver:v1.0.0", "Git https://github.com/owner/shop v1.0.0")]
    [InlineData("https://github.com/owner/shop", "Git https://github.com/owner/shop HEAD")]
    [InlineData("git+ssh://git@example.com:owner/shop.git#main", "Git git@example.com:owner/shop.git main")]
    [InlineData("git+ssh://git@example.com:2222/shop.git", "Git ssh://git@example.com:2222/shop.git HEAD")]
    [InlineData("file:///srv/shop/", "Path /srv/shop/ HEAD")]
    public void A_package_should_be_read_as_npm_reads_it(string text, string meant)
    {
        var address = PackageAddress.Parse(text);
        Assert.Equal((meant, "shop"), ($"{address.Kind} {address.Place} {address.Revision}", address.Name));
    }

    [Fact]
    public void A_package_should_neither_become_an_option_nor_show_its_secrets()
    {
        Assert.All(["--help", "owner/shop#--help"], text => Assert.Throws<OperationError>(() => PackageAddress.Parse(text)));
        var call = OperationFields.ParseObject("""{"package":"git+https://me:secret@example.com/shop.git?token=secret"}"""u8.ToArray());
        Assert.Equal("git+https://example.com/shop.git", OperationSecrets.Without(call).Text("package"));
    }

    [Fact]
    public void A_missed_deployment_should_be_owed_unless_the_node_has_something_later()
    {
        var first = new SharedVersion(100, "b", "one");
        var second = SharedVersion.After(first, now: 50, "a", "two");
        var there = new ComponentReport("shop") { Shared = first, Version = "one", ChangedAt = 200 };
        Assert.All([null, there, there with { Version = "own", ChangedAt = 100 }, there with { Version = null }], report => Assert.True(second.IsOwedTo(report)));
        Assert.All([there with { Version = "own" }, there with { Shared = second }, there with { Shared = second with { Origin = "c" } }], report => Assert.False(second.IsOwedTo(report)));
    }

    [Theory]
    [InlineData("K=\"{\"a\":\"b\"}\"", "K={\"a\":\"b\"}")]
    [InlineData("L='O'Brien' # why", "L=O'Brien")]
    [InlineData("M=\"C:\\dir\\\"\nN=\"two\"", "M=C:\\dir\\ N=two")]
    [InlineData("A=\"{\"c\":\"#fff\"}\"", "A={\"c\":\"#fff\"}")]
    [InlineData("A='C:\\dir\\'\nB=1\nC='#fff'", "A=C:\\dir\\ B=1 C=#fff")]
    [InlineData("A=\"ab#c\";\nB=\"x\" # say \"y\"\nexport C='1'; export D='2'", "A=ab#c B=x C=1")]
    public void A_quote_within_a_variable_should_not_end_it(string file, string variables) =>
        Assert.Equal(variables, string.Join(' ', EnvFile.Parse(file).Select(variable => $"{variable.Key}={variable.Value}")));

    [Fact]
    public void Variables_should_be_read_as_they_are_written() => Assert.Equal(
        ["A=a b", "B=x#\ny", "C=$HOME\nD=no", "E="],
        EnvFile.Parse("# NO=1\r\nexport A = a b # why\r\nB=\"x#\\ny\"\nC='$HOME\nD=no'\nE=\n").Select(variable => $"{variable.Key}={variable.Value}"));
}
