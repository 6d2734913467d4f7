// A shop with EF Core, in two versions. The arguments are a step, the version, and for "sell" the customer.
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;

await using Shop shop = args[1] == "1" ? new FirstShop() : new SecondShop();
if (args[0] == "migrate")
{
    await using var latest = new SecondShop();
    await latest.Database.MigrateAsync(args[1] == "1" ? "20270101000000_First" : null);
    if (await shop.Set<Product>().SingleOrDefaultAsync() is { } tea) tea.Price = 12;
    else shop.Add(new Product { Name = "tea", Price = 10, Stock = 100 });
    await shop.SaveChangesAsync();
}
else if (args[0] == "sell")
{
    await using var transaction = await shop.Database.BeginTransactionAsync();
    var product = await shop.Set<Product>().SingleAsync(one => one.Name == "tea");
    (product.Stock, product.Buyer) = (product.Stock - 1, args[2]);
    // This writes every column.
    shop.Update(product);
    shop.Add(new Sale { Product = product, Customer = new Customer { Name = args[2] } });
    await shop.SaveChangesAsync();
    await transaction.CommitAsync();
}
else
{
    Console.WriteLine(string.Join(' ', await shop.Set<Sale>().Select(sale => sale.Customer.Name).OrderBy(name => name).ToListAsync()));
}

Console.WriteLine("done");

[Index(nameof(Name), IsUnique = true)]
class Product
{
    public int Id { get; set; }
    public string Name { get; set; }
    [Precision(8, 2)] public decimal Price { get; set; }
    public int Stock { get; set; }
    public string Buyer { get; set; }
}

[Index(nameof(Name), IsUnique = true)]
class Customer
{
    public int Id { get; set; }
    public string Name { get; set; }
}

class Sale
{
    public long Id { get; set; }
    public Product Product { get; set; }
    public Customer Customer { get; set; }
}

abstract class Shop : DbContext
{
    private IRelationalModel Schema => this.GetService<IDesignTimeModel>().Model.GetRelationalModel();

    /// <summary>Adds the operations that "dotnet ef migrations add" would write.</summary>
    public void MigrateFrom(Shop earlier, MigrationBuilder migration) =>
        migration.Operations.AddRange(this.GetService<IMigrationsModelDiffer>().GetDifferences(earlier?.Schema, Schema));

    protected override void OnConfiguring(DbContextOptionsBuilder options) => options
        .UseNpgsql(Environment.GetEnvironmentVariable("NPGSQL") + ";Gss Encryption Mode=Disable")
        .ConfigureWarnings(warnings => warnings.Ignore(RelationalEventId.PendingModelChangesWarning));

    protected override void OnModelCreating(ModelBuilder model)
    {
        model.Entity<Sale>();
        foreach (var entity in model.Model.GetEntityTypes())
        {
            entity.SetTableName(entity.ClrType.Name.ToLowerInvariant());
            foreach (var property in entity.GetProperties()) property.SetColumnName(property.Name.ToLowerInvariant());
        }
    }
}

class FirstShop : Shop
{
    protected override void OnModelCreating(ModelBuilder model)
    {
        base.OnModelCreating(model);
        model.Entity<Product>().Property<int>("note");
    }
}

class SecondShop : Shop
{
    protected override void OnModelCreating(ModelBuilder model)
    {
        base.OnModelCreating(model);
        model.Entity<Product>().Property(product => product.Name).HasColumnName("title").IsRequired();
        model.Entity<Sale>().Property<string>("state").IsRequired().HasDefaultValue("paid");
        model.Entity<Sale>().HasIndex("state");
    }
}

[DbContext(typeof(SecondShop)), Migration("20270101000000_First")]
class First : Migration
{
    protected override void Up(MigrationBuilder migration)
    {
        new FirstShop().MigrateFrom(null, migration);
        // EF Core writes the computed value of the stock.
        migration.Sql("ALTER TABLE product SET (counters = stock)");
    }
}

[DbContext(typeof(SecondShop)), Migration("20270102000000_Second")]
class Second : Migration
{
    protected override void Up(MigrationBuilder migration) => new SecondShop().MigrateFrom(new FirstShop(), migration);
}
