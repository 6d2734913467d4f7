using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Host.Postgres;
using Xunit;

namespace Harper.Tests.Postgres;

public sealed class DuplicateKeySpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public async Task A_scan_should_find_equal_documents_but_no_nulls_and_no_rows_outside_the_index(int batch)
    {
        var name = new TableName($"doc{batch}");
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync($"CREATE TABLE {name} (j jsonb, live bool); CREATE UNIQUE INDEX ON {name} (j) WHERE live");
        await probe.AskAsync($"INSERT INTO {name} VALUES ('[1]', true), ('[1.0]', false), ('2', true), (NULL, true), (NULL, true)");
        Assert.Equal("5", await probe.RowsAsync($"SELECT count(*) FROM {name}"));
        using var view = kennel.Node.Databases.Find(DatabaseName.Data)!.OpenView();
        var table = view.Catalog.Find(name)!.Declaration!;
        var index = table.Indexes.Single(one => one.Where is not null);

        Assert.False(HasDuplicates(new UniqueKey(table, index)));
        Assert.True(HasDuplicates(new UniqueKey(table, index with { Where = null })));

        bool HasDuplicates(UniqueKey key)
        {
            var scan = new DuplicateKeyScan(name, key, PostgresModule.Dialect.Open(DatabaseName.Data, view.Catalog.Schema, 0));
            while (scan.Advance(view, batch)) Assert.False(scan.HasDuplicates);
            return scan.HasDuplicates;
        }
    }
}
