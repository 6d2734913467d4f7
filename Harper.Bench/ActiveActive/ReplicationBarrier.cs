using System.Diagnostics;
using Harper.Bench.Systems;

namespace Harper.Bench.ActiveActive;

/// <summary>Waits for replication by sending a row behind all earlier writes, which costs far less than comparing the tables.</summary>
internal static class ReplicationBarrier
{
    public const string Table = "barrier", Schema = $"CREATE TABLE {Table} (id bigint PRIMARY KEY)";

    public static void Await(ISitePair pair)
    {
        for (var site = 0; site < 2; site++)
        {
            var (id, other) = (Stopwatch.GetTimestamp(), 1 - site);
            pair.Ask(site, $"INSERT INTO {Table} VALUES ({id})");
            Wait.Until("both sites have all writes", TimeSpan.FromMinutes(10), () => pair.Ask(other, $"SELECT 1 FROM {Table} WHERE id = {id}") is not null);
        }
    }
}
