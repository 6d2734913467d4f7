// A web application with ASP.NET Core Identity and a small shop. It applies its migrations when it starts. PGHOST and its kin name the server.
// With the argument "steps" it takes the first steps with Entity Framework and ends, and with "schemas" those of a model with several schemas.
// Otherwise it serves /register, /login and /manage.
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Identity.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

var builder = WebApplication.CreateBuilder(args);
var server = $"Host={Environment.GetEnvironmentVariable("PGHOST") ?? "localhost"};Database={Environment.GetEnvironmentVariable("PGDATABASE")}";
builder.Logging.ClearProviders();
builder.Services.AddDbContext<Shop>(options => options.UseNpgsql(server + ";Gss Encryption Mode=Disable"));
builder.Services.AddDbContext<Library>(options => options.UseNpgsql(server + ";Gss Encryption Mode=Disable"));
builder.Services.AddAuthorization();
builder.Services.AddIdentityApiEndpoints<IdentityUser>().AddRoles<IdentityRole>().AddEntityFrameworkStores<Shop>();
var app = builder.Build();
app.MapIdentityApi<IdentityUser>();

using (var scope = app.Services.CreateScope())
{
    if (args.Contains("schemas"))
    {
        await LendAsync(scope.ServiceProvider.GetRequiredService<Library>());
        Console.WriteLine("done");
        return;
    }

    var shop = scope.ServiceProvider.GetRequiredService<Shop>();
    await shop.Database.MigrateAsync();
    Console.WriteLine($"{(await shop.Database.GetAppliedMigrationsAsync()).Count()} applied");
    if (args.Contains("steps"))
    {
        await SignUpAsync(scope.ServiceProvider);
        await SellAsync(shop);
        Console.WriteLine("done");
        return;
    }
}

app.Run();

static async Task SignUpAsync(IServiceProvider services)
{
    var (users, user) = (services.GetRequiredService<UserManager<IdentityUser>>(), new IdentityUser("ann"));
    Console.WriteLine(await users.CreateAsync(user, "Secret-1"));
    Console.WriteLine(await services.GetRequiredService<RoleManager<IdentityRole>>().CreateAsync(new IdentityRole("clerk")));
    Console.WriteLine(await users.AddToRoleAsync(user, "clerk"));
    Console.WriteLine(await users.AddClaimAsync(user, new("floor", "2")));
    Console.WriteLine(await users.SetLockoutEndDateAsync(user, DateTimeOffset.UnixEpoch));
    Console.WriteLine($"{await users.CheckPasswordAsync(user, "Secret-1")} {string.Join(',', await users.GetRolesAsync(user))}");
    Console.WriteLine($"{await users.DeleteAsync(user)} {await services.GetRequiredService<Shop>().UserRoles.CountAsync()}");
}

static async Task SellAsync(Shop shop)
{
    var placed = new DateTime(2024, 2, 29, 12, 0, 0, DateTimeKind.Utc).AddMicroseconds(123_456);
    var token = Guid.Parse("a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11");
    shop.Add(new Order
    {
        Token = token, Placed = placed, Due = new DateOnly(2024, 3, 1), Tags = ["gift"],
        Lines = [new() { Article = "tea", Price = 12345678901234.56m }, new() { Article = "cup", Price = 0.10m }],
    });
    await shop.SaveChangesAsync();
    shop.ChangeTracker.Clear();

    var order = await shop.Orders.Include(one => one.Lines).SingleAsync(one => one.Placed == placed && one.Token == token && one.Tags.Contains("gift"));
    Console.WriteLine($"{order.Id} {order.Placed:O} {order.Due:O} {order.Lines.Sum(line => line.Price)} {await shop.Set<Line>().SumAsync(line => line.Price)}");
    Console.WriteLine(await shop.Set<Line>().Where(line => line.Price < 1).ExecuteUpdateAsync(set => set.SetProperty(line => line.Price, 0.25m)));
    Console.WriteLine(await shop.Orders.ExecuteDeleteAsync());
    Console.WriteLine(await shop.Set<Line>().CountAsync());
}

static async Task LendAsync(Library library)
{
    await library.Database.MigrateAsync();
    library.Add(new Book { Title = "Emma", Reader = new Reader { Name = "ann" } });
    await library.SaveChangesAsync();
    Console.WriteLine(await library.Set<Book>().Select(book => book.Id + book.Title + book.Reader!.Name).SingleAsync());
    Console.WriteLine($"{await library.Set<Reader>().ExecuteDeleteAsync()} {await library.Set<Book>().CountAsync()}");
    await library.GetService<IMigrator>().MigrateAsync(Migration.InitialDatabase);
    Console.WriteLine($"{(await library.Database.GetAppliedMigrationsAsync()).Count()} applied");
    await library.Database.MigrateAsync();
    Console.WriteLine($"{(await library.Database.GetAppliedMigrationsAsync()).Count()} applied");
}

public class Library(DbContextOptions<Library> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder model)
    {
        model.HasDefaultSchema("library");
        model.Entity<Reader>().ToTable("Readers", "people").Property(reader => reader.Id).UseHiLo();
        model.Entity<Book>().HasOne(book => book.Reader).WithMany().OnDelete(DeleteBehavior.Cascade);
    }
}

public class Reader
{
    public int Id { get; set; }
    public required string Name { get; set; }
}

public class Book
{
    public int Id { get; set; }
    public required string Title { get; set; }
    public Reader? Reader { get; set; }
}

public class Shop(DbContextOptions<Shop> options) : IdentityDbContext<IdentityUser>(options)
{
    public DbSet<Order> Orders => Set<Order>();
}

[Index(nameof(Token), IsUnique = true)]
public class Order
{
    public int Id { get; set; }
    public Guid Token { get; set; }
    public DateTime Placed { get; set; }
    public DateOnly Due { get; set; }
    public List<string> Tags { get; set; } = [];
    public List<Line> Lines { get; set; } = [];
}

public class Line
{
    public long Id { get; set; }
    public int OrderId { get; set; }
    public required string Article { get; set; }
    [Precision(18, 2)]
    public decimal Price { get; set; }
}
