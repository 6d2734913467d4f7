using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>An application installs its schema on one node, writes on the second and reads on the third. It prints the same as with PostgreSQL.</summary>
[StartsProcesses]
public sealed class PackagedApplicationSpecs(ApplicationCluster cluster) : IClassFixture<ApplicationCluster>
{
    [LongRunFact]
    public Task Marten_should_store_documents_and_events() => CompareAsync("marten", "45 after 3 events");

    [LongRunFact]
    public Task MLflow_should_track_runs_and_models() => CompareAsync("mlflow", "best: models/4");

    [LongRunFact]
    public Task Wagtail_should_publish_and_search_pages() => CompareAsync("wagtail", "pages/search/?q=riv 200 True");

    [LongRunFact]
    public Task MediaWiki_should_edit_and_search_pages() => CompareAsync("mediawiki", "\"search\":[{\"ns\":0,\"title\":\"Rivers\"");

    [LongRunFact]
    public Task Gitea_should_host_a_repository_with_issues() => CompareAsync("gitea", "Rivers are missing");

    [LongRunFact]
    public Task Redmine_should_track_issues_and_time() => CompareAsync("redmine", "/search?q=rivers 200 true");

    [LongRunFact]
    public Task Roundcube_should_store_users_and_contacts() => CompareAsync("roundcube", "[\"Bobby\"]");

    [LongRunFact]
    public Task Quartz_should_run_the_jobs_of_a_clustered_store() => CompareAsync("quartz", "job8 job9");

    [LongRunFact]
    public Task Better_auth_should_sign_users_up_and_in() => CompareAsync("better-auth", "Kennel Ann owner 2");

    private static async Task<string> RunAsync(string name, string[] hosts)
    {
        using var application = new InstalledApplication(name);
        await application.CreateDatabaseAsync(hosts[0]);
        return await application.RunAsync(hosts[0], "install") + await application.RunAsync(hosts[1], "write") + await application.RunAsync(hosts[2], "read");
    }

    private async Task CompareAsync(string name, string expectedPart)
    {
        var actual = await RunAsync(name, [.. cluster.Nodes.Select(node => node.Address)]);
        var postgres = await cluster.PostgresAsync();
        DatabasePair.AssertSame(await RunAsync(name, [postgres, postgres, postgres]), actual);
        Assert.Contains(expectedPart, actual, StringComparison.Ordinal);
    }
}
