using Harper.Bench.Agreed;
using Harper.Bench.Systems;

namespace Harper.Bench.Transfers;

/// <summary>Three voters, each of which takes clients.</summary>
internal sealed class HarperBank(SystemUnderTest system, string folder) : IBank
{
    private const int Port = 5499;

    private readonly HarperTrio _trio = new(system, folder, Port);

    public IReadOnlyList<string> Connections =>
        [.. _trio.Addresses.Select(address => $"host={address} port={Port} dbname=data user={BenchNode.User} password={BenchNode.Password} sslmode=disable")];

    public IEnumerable<int> ProcessIds => _trio.ProcessIds;

    public void Dispose() => _trio.Dispose();
}
