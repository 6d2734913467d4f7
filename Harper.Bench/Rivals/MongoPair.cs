using System.Diagnostics;
using System.Net.Sockets;
using Harper.Bench.Measure;
using Harper.Bench.Systems;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Harper.Bench.Rivals;

/// <summary>A replica set of MongoDB. The second node has no vote, so that the first goes on taking writes while it is away.</summary>
internal sealed class MongoPair(SystemUnderTest system, string parent) : IContender
{
    private const int Port = 27099, Connections = 64;

    private static readonly string[] Addresses = ["127.0.0.51", "127.0.0.52"];
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateDirectory(Path.Combine(parent, "run-" + Guid.NewGuid().ToString("N")[..8])).FullName;
    private readonly Process?[] _servers = new Process?[2];
    private readonly MongoClient?[] _clients = new MongoClient?[2];
    private int _tables;

    public double CpuSeconds => _servers.OfType<Process>().Sum(server => ProcessUsage.Of(server.Id).CpuSeconds);

    /// <summary>The server on the PATH; null: there is none.</summary>
    public static SystemUnderTest? Find() =>
        Tool.Run("mongod", "--version") is { } words ? new SystemUnderTest("MongoDB", words.Split('\n')[0].Split(' ')[^1].TrimStart('v'), ["mongod"]) : null;

    public MongoPair Start()
    {
        try
        {
            Serve(0);
            Serve(1);
            BsonArray members = [Member(0), Member(1).Add("priority", 0).Add("votes", 0)];
            Ask(0, new BsonDocument("replSetInitiate", new BsonDocument { { "_id", "pair" }, { "members", members } }));
            Wait.Until("one node leads and the other follows", Deadline, () => Is(0, "isWritablePrimary") && Is(1, "secondary"), pauseMs: 100);
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }

        static BsonDocument Member(int node) => new() { { "_id", node }, { "host", $"{Addresses[node]}:{Port}" } };
    }

    public IMongoDatabase DatabaseOn(int node) => _clients[node]!.GetDatabase("bench");

    public IContenderTable MakeTable(bool indexed) => new MongoTable(this, $"t{++_tables}").Create(indexed);

    public void StopSecond() => Stop(1);

    public void StartSecond()
    {
        Serve(1);
        Wait.Until("the second node follows again", Deadline, () => Is(1, "secondary"), pauseMs: 10);
    }

    public void Dispose()
    {
        Stop(1);
        Stop(0);
        Directory.Delete(_folder, recursive: true);
    }

    private static bool Listens(int node)
    {
        try
        {
            using var connection = new TcpClient(Addresses[node], Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private BsonDocument Ask(int node, BsonDocument command) => _clients[node]!.GetDatabase("admin").RunCommand<BsonDocument>(command);

    private bool Is(int node, string state) => Ask(node, new BsonDocument("hello", 1)).GetValue(state, false).AsBoolean;

    /// <summary>It collects no diagnostics, and stops without waiting for its clients.</summary>
    private void Serve(int node)
    {
        if (Listens(node)) throw new BenchFailure($"something listens on {Addresses[node]}:{Port} already");
        var data = Directory.CreateDirectory(Path.Combine(_folder, $"{node}")).FullName;
        var server = _servers[node] = RunningNodes.Start(data + ".log", _folder,
        [
            system.Program, $"--dbpath={data}", $"--bind_ip={Addresses[node]}", $"--port={Port}", "--nounixsocket", "--replSet=pair", "--oplogSize=2048",
            "--wiredTigerCacheSizeGB=1", "--quiet", "--slowms=100000", "--setParameter=diagnosticDataCollectionEnabled=false",
            "--setParameter=shutdownTimeoutMillisForSignaledShutdown=0",
        ]);
        Wait.Until($"the server on {Addresses[node]} listens", Deadline, () => !server.HasExited ? Listens(node)
            : throw new BenchFailure($"MongoDB stopped while starting: {string.Join(' ', File.ReadLines(data + ".log").TakeLast(3))}"), pauseMs: 10);

        // Writes that may be repeated would cost it a second record each, and no other contender repeats them.
        _clients[node] = new MongoClient($"mongodb://{Addresses[node]}:{Port}/?directConnection=true&readPreference=secondaryPreferred"
            + $"&w=1&journal=true&retryWrites=false&minPoolSize={(node == 0 ? Connections : 0)}");
    }

    private void Stop(int node)
    {
        _clients[node]?.Dispose();
        if (_servers[node] is { } server) RunningNodes.Stop(server, "TERM");
        _servers[node]?.Dispose();
        (_clients[node], _servers[node]) = (null, null);
    }
}
