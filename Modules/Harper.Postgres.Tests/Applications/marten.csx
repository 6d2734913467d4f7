// Marten's steps for PackagedApplicationSpecs: documents, patches, full-text search, events and projections.
using JasperFx;
using JasperFx.Events.Projections;
using Marten;
using Marten.Linq.SoftDeletes;
using Marten.Patching;
using Weasel.Core;

await using var store = DocumentStore.For(options =>
{
    options.Connection(Environment.GetEnvironmentVariable("NPGSQL"));
    options.Schema.For<Author>().UseOptimisticConcurrency(true).UniqueIndex(author => author.Name);
    options.Schema.For<Book>().SoftDeleted().GinIndexJsonData().ForeignKey<Author>(book => book.AuthorId)
        .Index(book => book.Pages).Index(book => book.Published).FullTextIndex(book => book.Title);
    options.Projections.Snapshot<Account>(SnapshotLifecycle.Inline);
    options.Projections.Snapshot<Activity>(SnapshotLifecycle.Async);
});
await using var session = store.LightweightSession();
var stream = Guid.Parse("00000000-0000-0000-0000-000000000007");
switch (args[0])
{
    case "install":
        await store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();
        await store.Storage.Database.AssertDatabaseMatchesConfigurationAsync();
        break;
    case "write":
        await WriteAsync();
        break;
    case "read":
        await ReadAsync();
        break;
}

Console.WriteLine("done");

async Task WriteAsync()
{
    var author = new Author { Name = "Ann" };
    session.Store(author);
    session.Store(BookOf(1, "Running rivers"), BookOf(2, "Quiet mountains"), BookOf(3, "A river of stones"));
    session.Events.StartStream<Account>(stream, new Deposited(50), new Deposited(25));
    await session.SaveChangesAsync();
    await store.BulkInsertAsync([.. Enumerable.Range(4, 20).Select(id => BookOf(id, $"Volume {id}"))]);
    await store.BulkInsertAsync([BookOf(4, "Atlas")], BulkInsertMode.OverwriteExisting);
    session.Patch<Book>(1).Increment(book => book.Pages, 5).Append(book => book.Tags, "signed");
    session.Patch<Book>(2).Set(book => book.Title, "Loud mountains").Remove(book => book.Reviews, review => review.Stars < 3);
    session.Delete<Book>(5);

    // The projection daemon has to find out that no open transaction can fill this gap in the sequence.
    await session.QueryAsync<long>("select nextval('mt_events_sequence')");
    (await session.Events.FetchForWriting<Account>(stream)).AppendOne(new Deposited(-30));
    await session.SaveChangesAsync();

    await using var other = store.LightweightSession();
    other.Store(await other.LoadAsync<Author>(author.Id));
    session.Store(author);
    await session.SaveChangesAsync();
    try
    {
        await other.SaveChangesAsync();
    }
    catch (ConcurrencyException)
    {
        Console.WriteLine("conflict");
    }

    Book BookOf(int id, string title) => new(id, author.Id, title, 100 * id, new DateTime(2000 + id, 1, 1), ["new"], [new(id % 6), new(3)]);
}

async Task ReadAsync()
{
    await PrintAsync(book => book.Pages < 700);
    await PrintAsync(book => book.Tags.Contains("signed"));
    await PrintAsync(book => book.Published > new DateTime(2021, 6, 1));
    await PrintAsync(book => book.Reviews.Any(review => review.Stars > 4));
    await PrintAsync(book => book.PlainTextSearch("river"));
    await PrintAsync(book => book.IsDeleted());
    List<Author> authors = [];
    await session.Query<Book>().Include(authors).On(book => book.AuthorId).Where(book => book.Pages == 105).ToListAsync();
    Console.WriteLine($"{authors.Single().Name}, {await session.Query<Book>().SelectMany(book => book.Reviews).CountAsync()} reviews");
    Console.WriteLine($"{(await session.LoadAsync<Account>(stream)).Balance} after {(await session.Events.FetchStreamAsync(stream)).Count} events");

    using var daemon = await store.BuildProjectionDaemonAsync();
    await daemon.StartAllAsync();
    await daemon.WaitForNonStaleData(TimeSpan.FromSeconds(60));
    await daemon.StopAllAsync();
    Console.WriteLine($"{(await session.LoadAsync<Activity>(stream)).Count} projected");
    session.Events.ArchiveStream(stream);
    await session.SaveChangesAsync();
    await store.Advanced.Clean.CompletelyRemoveAllAsync();
}

async Task PrintAsync(System.Linq.Expressions.Expression<Func<Book, bool>> condition)
{
    var books = await session.Query<Book>().Where(condition).OrderBy(book => book.Pages).ToListAsync();
    Console.WriteLine(string.Join(", ", books.Select(book => $"{book.Title} {book.Pages} {book.Reviews.Count}")));
}

public record Book(int Id, int AuthorId, string Title, int Pages, DateTime Published, List<string> Tags, List<Review> Reviews);

public record Review(int Stars);

public record Deposited(int Amount);

public class Author
{
    public int Id { get; set; }

    public string Name { get; set; }
}

public partial class Account
{
    public Guid Id { get; set; }

    public int Balance { get; set; }

    public void Apply(Deposited deposit) => Balance += deposit.Amount;
}

public partial class Activity
{
    public Guid Id { get; set; }

    public int Count { get; set; }

    public void Apply(Deposited _) => Count++;
}
