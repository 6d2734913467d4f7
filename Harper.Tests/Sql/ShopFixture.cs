using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Buyers and staff without types, sales with declared ones, and 2,000 numbers that have no index.</summary>
public sealed class ShopFixture : IAsyncLifetime
{
    internal SqlNode Sql { get; } = new();

    public async ValueTask InitializeAsync()
    {
        await Sql.DeclareAsync("""
            type sale @table { id: Int @primaryKey buyer: Int @indexed total: Float at: Date item: String paid: Boolean }
            type n @table { id: Int @primaryKey k: Int }
            """);
        await Sql.RunAsync("INSERT INTO n (id, k) SELECT value, value FROM generate_series(1, 2000)");
        await Sql.FillAsync("sale", """
            [{"id":1,"buyer":1,"total":10,"at":"2024-01-05T10:00:00Z","item":"tea","paid":true},
             {"id":2,"buyer":1,"total":30,"at":"2024-01-31T23:00:00Z","item":"pot","paid":true},
             {"id":3,"buyer":2,"total":30,"at":"2024-02-01T08:30:00Z","item":"tea","paid":false},
             {"id":4,"buyer":1,"total":5,"at":"2024-02-03T00:00:00Z","item":"cup","paid":true},
             {"id":5,"buyer":null,"total":null,"at":"2024-03-10T12:00:00Z","item":"tea","paid":false}]
            """);
        await Sql.FillAsync("buyer", """
            [{"id":1,"name":"Ann Lee","city":"Oslo","mail":"ann@a.example","since":"2023-12-31","tags":["new","vip"],"info":{"age":30,"pets":[{"kind":"cat"}]}},
             {"id":2,"name":"Bo","city":"Rome","mail":"bo@b.example","since":"2024-02-01","tags":[]},
             {"id":3,"name":"Cy","city":"Oslo","mail":null,"since":"2024-02-29"}]
            """);
        await Sql.FillAsync("staff", """
            [{"id":1,"name":"Di","boss":null,"city":"Oslo"},{"id":2,"name":"Ed","boss":1,"city":"Bern"},{"id":3,"name":"Flo","boss":2,"city":"Rome"}]
            """);
    }

    public ValueTask DisposeAsync()
    {
        Sql.Dispose();
        return ValueTask.CompletedTask;
    }
}
