using Harper.Bench.Load;
using Harper.Bench.Systems;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Harper.Bench.Rivals;

/// <summary>A collection of a <see cref="MongoPair"/>. Its documents are encoded beforehand, and all loads share the driver's pool.</summary>
internal sealed class MongoTable(MongoPair pair, string name) : IContenderTable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);
    private static readonly string[] Attributes = ["_id", "n", "name", "city", "score", "pad"];

    /// <summary>Returns when both nodes have the collection.</summary>
    public MongoTable Create(bool indexed)
    {
        var onBoth = pair.DatabaseOn(0).WithWriteConcern(WriteConcern.W2.With(wTimeout: Deadline));
        onBoth.CreateCollection(name);
        var indexes = Attributes[1..].Select(attribute => new CreateIndexModel<BsonDocument>(new BsonDocument(attribute, 1)));
        if (indexed) onBoth.GetCollection<BsonDocument>(name).Indexes.CreateMany(indexes);
        return this;
    }

    public Func<LoadClient> Inserts(int records, int batch)
    {
        var batches = Enumerable.Range(0, records).Select(Document).Chunk(batch).ToArray();
        var first = pair.DatabaseOn(0).GetCollection<RawBsonDocument>(name, new MongoCollectionSettings { AssignIdOnInsert = false });
        return () =>
        {
            var session = first.Database.Client.StartSession(new ClientSessionOptions { CausalConsistency = false });
            return new LoadClient(session, number => first.InsertMany(session, batches[number]));
        };
    }

    public Func<LoadClient> Reads(IReadOnlyList<string> keys)
    {
        var connect = Find(0, keys);
        return () => connect().ForLoad();
    }

    public RowClient Watch(IReadOnlyList<string> keys) => Find(1, keys)();

    public void WaitFor(string key)
    {
        using var watch = Watch([key]);
        Wait.Until($"the last document of {name} is on the other node", Deadline, () => watch.Finds(0), pauseMs: 5);
    }

    public void Verify(int records) => Wait.Until($"both nodes count {records} documents of {name}", Deadline,
        () => Enumerable.Range(0, 2).All(node => On(node).CountDocuments(FilterDefinition<BsonDocument>.Empty) == records), pauseMs: 200);

    private static RawBsonDocument Document(int number) =>
        new(new BsonDocument(Attributes.Zip(BenchRecords.Values(number), (attribute, value) => new BsonElement(attribute, BsonValue.Create(value)))).ToBson());

    private IMongoCollection<BsonDocument> On(int node) => pair.DatabaseOn(node).GetCollection<BsonDocument>(name);

    private Func<RowClient> Find(int node, IReadOnlyList<string> keys)
    {
        var (collection, filters) = (On(node), keys.Select(key => (FilterDefinition<BsonDocument>)new BsonDocument("_id", key)).ToArray());
        return () =>
        {
            var session = collection.Database.Client.StartSession(new ClientSessionOptions { CausalConsistency = false });
            return new RowClient(session, number => collection.FindSync(session, filters[number]).Any());
        };
    }
}
