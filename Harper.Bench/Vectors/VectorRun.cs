using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Queries;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Vectors;

/// <summary>Milliseconds of a server's CPU for each vector or search.</summary>
/// <param name="Load">For all but the last vectors, until a search can use the index.</param>
/// <param name="Insert">For the last vectors, into the table with its index.</param>
internal sealed record VectorFigures(string Name, double Load, double Insert, double Search, double Recall);

/// <summary>Loads the vectors into a system and searches them.</summary>
internal sealed class VectorRun(VectorSet set, string folder)
{
    private const int Batch = 100;
    private const double WantedRecall = 0.98;

    /// <summary>A node compiles a method well only after hundreds of calls.</summary>
    private const int WarmUpRounds = 50;

    private readonly int _loaded = set.Stored.Length - Math.Min(2000, set.Stored.Length / 5);

    private IEnumerable<int> First => Enumerable.Range(0, _loaded);

    private IEnumerable<int> Last => Enumerable.Range(_loaded, set.Stored.Length - _loaded);

    public VectorFigures OfOurs(SystemUnderTest system)
    {
        using var node = new BenchNode(system, "ours", "127.0.0.52", folder);
        var schema = """type Doc @table @export { id: Int @primaryKey v: [Float] @indexed(type: "HNSW") }""";
        node.AddApplication("vectors", ("schema.graphql", schema), ("config.yaml", "rest: true\ngraphqlSchema:\n  files: '*.graphql'\n"));
        node.Start();
        using (var client = new BenchClient(node.Operations))
            Wait.Until("the node has the table", TimeSpan.FromMinutes(1), () => client.Try("""{"operation":"describe_table","table":"Doc"}""").Status == 200);
        var searches = Array.ConvertAll(set.Sought, target => RawConnection.Request($$"""
            {"operation":"search_by_conditions","table":"Doc","sort":{"attribute":"v","target":{{VectorSet.Text(target)}}},
            "limit":{{VectorSet.Nearest}},"get_attributes":["id","$distance"]}
            """));
        var (load, insert) = (Each(node.ProcessId, First, Insert), Each(node.ProcessId, Last, Insert));
        using var connection = new RawConnection(node.Operations);
        for (var round = 0; round < WarmUpRounds; round++) set.RecallOf(Search);
        QueryCost.AwaitRest(node.ProcessId);
        return new VectorFigures("Harper for .NET", load, insert, EachSearch(node.ProcessId, Search), set.RecallOf(Search));

        // The index takes vectors in when it is next searched, and the store merges its files later, so both count as part of the inserts.
        void Insert(IEnumerable<int> keys)
        {
            using var writing = new RawConnection(node.Operations, TimeSpan.FromMinutes(2));
            foreach (var batch in keys.Chunk(Batch))
            {
                var records = batch.Select(id => new { id, v = set.Stored[id] });
                writing.Send(RawConnection.Request(JsonSerializer.Serialize(new { operation = "insert", table = "Doc", records })));
            }
            writing.Send(searches[0]);
            QueryCost.AwaitRest(node.ProcessId);
        }

        IEnumerable<int> Search(int place) =>
            JsonElement.Parse(connection.Send(searches[place])).EnumerateArray().Select(row => row.GetProperty("id").GetInt32());
    }

    /// <summary>pgvector builds its index after the load, which is its quickest way, and searches as narrowly as the wanted recall allows.</summary>
    public VectorFigures OfPgvector(SystemUnderTest system)
    {
        using var server = new PostgresServer(system, Path.Combine(folder, "postgres"));
        var process = server.Connection.ProcessID;
        server.Rows($"create extension vector; create table doc (id int primary key, v vector({VectorSet.Numbers}))");
        server.Rows("set maintenance_work_mem = '1GB'; set max_parallel_maintenance_workers = 0; set enable_seqscan = off");
        var load = Each(process, First, keys =>
        {
            Copy(keys);
            server.Rows("create index on doc using hnsw (v vector_cosine_ops); analyze doc");
        });
        var insert = Each(process, Last, keys => Array.ForEach([.. keys.Chunk(Batch)], Copy));
        var targets = Array.ConvertAll(set.Sought, VectorSet.Text);
        using var search = new NpgsqlCommand(
            $"select id, v <=> $1::vector as distance from doc order by distance limit {VectorSet.Nearest}", server.Connection);
        search.Parameters.Add(new NpgsqlParameter { Value = targets[0], NpgsqlDbType = NpgsqlTypes.NpgsqlDbType.Unknown });
        search.Prepare();
        for (var width = 20; ; width = Math.Min(1000, width * 5 / 4))
        {
            server.Rows($"set hnsw.ef_search = {width}");
            if (set.RecallOf(Search) is var recall && (recall >= WantedRecall || width == 1000))
                return new VectorFigures($"pgvector {Version()}, ef_search {width}", load, insert, EachSearch(process, Search), recall);
        }

        void Copy(IEnumerable<int> keys)
        {
            using var rows = server.Connection.BeginTextImport("copy doc from stdin");
            foreach (var key in keys) rows.Write($"{key}\t{VectorSet.Text(set.Stored[key])}\n");
        }

        IEnumerable<int> Search(int place)
        {
            search.Parameters[0].Value = targets[place];
            using var reader = search.ExecuteReader();
            List<int> keys = [];
            while (reader.Read()) keys.Add(reader.GetInt32(0));
            return keys;
        }

        object Version() => server.Rows("select extversion from pg_extension where extname = 'vector'")[0][0];
    }

    private static double Each(int process, IEnumerable<int> keys, Action<IEnumerable<int>> insert) =>
        QueryCost.Used(process, () => insert(keys)) / keys.Count();

    private double EachSearch(int process, Func<int, IEnumerable<int>> search) =>
        QueryCost.Milliseconds(process, () => set.RecallOf(search)) / set.Sought.Length;
}
