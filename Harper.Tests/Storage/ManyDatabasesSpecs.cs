using Harper.Core.Storage;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Storage;

/// <summary>Many databases share the memory for writes: what a busy one writes must not be cut into tiny files because others hold a little.</summary>
[Slow]
public sealed class ManyDatabasesSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly RocksStoreFactory _factory = new(RocksSettings.Default);
    private readonly List<TestDatabase> _databases = [];

    public void Dispose()
    {
        foreach (var database in _databases) database.Dispose();
        _factory.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Writes_to_some_of_many_databases_should_not_make_files()
    {
        for (var i = 0; i < LongRun.Scale(60, 1000); i++)
        {
            var database = new TestDatabase(_factory.Open(_folder.Below($"database{i}")));
            database.Write(Insert("first", ("x", i)));
            _databases.Add(database);
        }

        var before = Files();
        for (var i = 0; i < 200; i++) _databases[i % 20].Write(Insert($"k{i}", ("text", new string('x', 300))));
        Assert.Equal(before, Files());

        // One that rests gives its share back, and holds all that it held.
        Assert.True(InMemory(_databases[20]) > 0);
        _databases[20].Store.Rest();
        Assert.True(SpinWait.SpinUntil(() => Directory.EnumerateFiles(_folder.Below("database20"), "*.sst").Any(), Wait.Deadline));
        Assert.Equal("id=first x=20", _databases[20].Read("first"));
    }

    private int Files() => Directory.EnumerateFiles(_folder.Path, "*.sst", SearchOption.AllDirectories).Count();

    private static long InMemory(TestDatabase database) => database.Store.ApproximateBytes(Family.Rows);
}
