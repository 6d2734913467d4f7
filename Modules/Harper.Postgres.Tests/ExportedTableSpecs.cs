using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

public sealed class ExportedTableSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Fact]
    public async Task Rest_should_serve_a_table_as_soon_as_its_commit_is_visible()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync("CREATE TABLE earlier (id int PRIMARY KEY)");
        var isServed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var directory = new Lazy<ResourceDirectory>(() => new ResourceDirectory(kennel.Node.Databases));

        // This handler runs before any that the directory could add, as a client's next request may.
        kennel.Node.Databases.Find(DatabaseName.Data)!.SchemaChanged += database =>
        {
            if (database.Engine.Catalog.Find(new TableName("fresh")) is not null)
                isServed.TrySetResult(directory.Value.Find("/fresh/1") is not null);
        };
        using var resources = directory.Value;
        Assert.Null(resources.Find("/fresh/1"));

        await probe.AskAsync("CREATE TABLE fresh (id int PRIMARY KEY) WITH (export = true)");

        Assert.True(await isServed.Task.WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken));
    }
}
