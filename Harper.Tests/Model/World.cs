using System.Buffers;
using System.Text.Json;
using Harper.Core;
using Harper.Core.Conflicts;
using Harper.Core.Keys;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;
using Harper.Tests.Model.Steps;
using Harper.Tests.Support;

namespace Harper.Tests.Model;

/// <summary>The model and the real nodes during one history. Steps act on both, and compare them here.</summary>
/// <param name="patience">Seconds to wait for what the nodes do in the background.</param>
internal sealed class World(RealCluster real, int patience)
{
    private const int SessionTries = 4, CrowdedTries = 200;

    private readonly double _began = real.Clock.NowMs;
    private bool _wasCut;

    public RealCluster Real => real;

    public int Patience => patience;

    public ExpectedCluster Expected { get; } = new(RealCluster.FirstNodes);

    /// <summary>When the history began, by the nodes' clock.</summary>
    public long Start { get; } = (long)real.Clock.NowMs;

    public List<Subscriber> Subscribers { get; } = [];

    public Dictionary<DeviceName, OfflineDevice> OfflineDevices { get; } = [];

    public Published Published { get; } = new();

    public Dictionary<Table, string> LastGenerated { get; } = [];

    /// <summary>No byte passes between the nodes, but no socket has broken.</summary>
    public bool IsStalled { get; set; }

    public Pause? Paused { get; set; }

    public bool WasTrimmed { get; set; }

    /// <summary>Null: the history has no bucket.</summary>
    public KeptMoments? Moments { get; set; }

    public NamedLock Lock { get; } = new();

    public Ledger Ledger { get; set; } = Ledger.None;

    /// <summary>False: the history has declared nothing by SQL.</summary>
    public bool HasMigrated { get; set; }

    /// <summary>Null: the history has declared no tables by SQL.</summary>
    public Family? Family { get; set; }

    /// <summary>Runs the steps, makes the cluster whole, compares everything, and leaves the cluster as it was before.</summary>
    /// <returns>Null: all laws held.</returns>
    public static async Task<Difference?> RunAsync(RealCluster real, IEnumerable<Step> steps, int patience, Costs costs)
    {
        var world = new World(real, patience);
        Difference? difference = null;
        try
        {
            foreach (var step in steps.Append(new Heal()).Where(step => step.Applies(world)))
            {
                var plain = (step as AsTenant)?.Step ?? (step as Confirmed)?.Step ?? step;
                if (plain is not (Question or Lower or SlowActors or Subscribe or SubscriberMoves) && world.Expected.IsWhole)
                    await real.UntilRoutedAsync(Shop.Tables);
                if (step.AsksLeaderFrom is not { } asker) await step.RunAsync(world);
                else if (world.Expected.HasMajority(asker) && !await world.TryAgreedAsync(asker, () => step.RunAsync(world))) return null;
                await world.ReplicateAsync();
                if (world.Expected.IsWhole) await world.AuditBorderAsync();
                costs.Charge(plain.GetType().Name);
            }
            await world.AuditAsync();
            costs.Charge("the audit");
        }
        catch (Difference found)
        {
            difference = found;
        }
        catch (Refusal refusal)
        {
            difference = new Difference(refusal.Status >= 500 ? Law.NoInputGives500 : Law.ValidRequestsAreTaken, refusal.Message);
        }
        finally
        {
            if (real.HasProcessToItself)
            {
                Thresholds.Trial = null;
                ActorDelays.Restore();
            }
        }
        if (world.Moments is not null) await world.Moments.DisposeAsync();
        await world.TidyAsync(difference is not null);
        costs.Charge("tidying");
        return difference;
    }

    public Road By(Via via, char node) => via.To(real[node].As(Expected.Asker?.Name), Start);

    /// <summary>Whether the node learns what there is under a key before it writes there. Where a key may be anywhere, that takes more than holders.</summary>
    public bool FindsHolders(char node, Table table, string? key)
    {
        if (Expected.IsWhole || real[node].Routed(table) is not { Layout: var layout }) return true;
        var reached = Expected.ReachedBy(node).Select(each => real[each].Address).ToList();
        return layout.IsScattered || key is null
            ? layout.IsCoveredBy(each => reached.Contains(each.Name.Value))
            : layout.HoldersOf(KeyCodec.FromText(key)).Any(holder => reached.Contains(holder.Value));
    }

    /// <summary>Sends a request that the node may refuse. A spread table may answer 502 instead, since its holders can be out of reach.</summary>
    /// <returns>Null: it was taken.</returns>
    public static async Task<Refusal?> AttemptAsync(Func<Task> request, params Table[] tables)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await request();
                return null;
            }
            catch (Refusal refusal) when (refusal.Status is >= 400 and < 500 || (refusal.Status == 502 && tables.Any(table => table.IsSpread)))
            {
                return refusal;
            }
            catch (Refusal refusal) when (refusal.Status == 503 && tries < SessionTries && refusal.Answer.Contains("X-Harper-Session"))
            {
                // A holder may show the client a change of a node that is gone before a relay has told all others of it. The node has waited, and done nothing.
            }
            catch (Refusal refusal) when (refusal.IsCrowded && tries < CrowdedTries)
            {
                // A queue that a history has made tiny is full with one write of the node's own.
                await Wait.PassAsync(TimeSpan.FromMilliseconds(tries));
            }
        }
    }

    /// <summary>Sends a request that the node must take.</summary>
    /// <returns>False: the holders of a spread table were out of reach.</returns>
    public static async Task<bool> DemandAsync(Func<Task> request, params Table[] tables) => await AttemptAsync(request, tables) switch
    {
        null => true,
        { Status: 502 } => false,
        var refusal => throw refusal,
    };

    /// <summary>Says how the records of an answer differ from the model's; null: they do not.</summary>
    public static string? Compare(Road road, IReadOnlyDictionary<string, RecordValues> expected, IEnumerable<JsonElement> answer)
    {
        var wanted = Json.Of(expected.OrderBy(record => record.Key, StringComparer.Ordinal)
            .Select(record => new object[] { record.Key, Road.Shown(record.Value) }));
        var seen = Json.Of(answer.Select(record => (Key: record.Member("id").ToString(), Values: road.Seen(record)))
            .OrderBy(record => record.Key, StringComparer.Ordinal).Select(record => new object[] { record.Key, record.Values }));
        return JsonElement.DeepEquals(wanted, seen) ? null : $"expected {wanted}, but saw {seen}";
    }

    /// <returns>False: the holders of a spread table were out of reach.</returns>
    public Task<bool> CompareTableAsync(Law law, char node, Table table) => DemandAsync(
        async () =>
        {
            var (road, expected) = (By(Via.Operations, node), Expected.Search(node, new Query(table)));
            var answer = await road.SearchAsync(new Query(table));
            if (Compare(road, expected, answer.EnumerateArray()) is { } difference) throw new Difference(law, $"{table} on {node}: {difference}");
            foreach (var (key, record) in expected) await CompareBlobAsync(law, node, table, key, record);
        },
        table);

    /// <summary>The content of a blob, which most answers only describe.</summary>
    public async Task CompareBlobAsync(Law law, char node, Table table, string key, RecordValues expected)
    {
        if (!expected.TryGetValue(Shop.Photo.Name, out var content)) return;
        var seen = await ((ScriptRoad)By(Via.JavaScript, node)).BlobAsync(table, key);
        if (seen != content.GetString()) throw new Difference(law, $"the blob of {table}/{key} on {node} holds '{seen}', not '{content}'");
    }

    /// <summary>Waits until the node has a leader, and then writes to the agreed table.</summary>
    /// <returns>False: the leader changed meanwhile, as it may on a busy machine. Nobody knows the outcome then, so the history and the cluster end.</returns>
    private async Task<bool> TryAgreedAsync(char node, Func<Task> write)
    {
        await real[node].UntilCurrentAsync();
        var term = await TermAsync();
        try
        {
            await write();
            return true;
        }
        catch (Refusal refusal)
        {
            await real[node].UntilCurrentAsync();
            if (await TermAsync() == term)
            {
                MissedDeadlineException.ThrowIfConsensusWasLate(refusal.Answer);
                throw;
            }

            foreach (var subscriber in Subscribers) await subscriber.DisposeAsync();
            real.IsSpent = true;
            return false;
        }

        async Task<long> TermAsync() => (await real[node].DoAsync(new { operation = "cluster_status" })).Member("consensus").Member("term").GetInt64();
    }

    public async Task UntilPlacedAsync()
    {
        await real.UntilRoutedAsync(Shop.Tables);
        foreach (var table in Expected.Tables.Where(table => table.IsSpread)) await real.UntilPlacedAsync(table);
    }

    public async Task ReplicateAsync()
    {
        var before = Expected.Connected.ToDictionary(node => node, Expected.ReleaseAt);
        Expected.Replicate();
        await real.UntilReplicatedAsync(Expected.Connected, logsAreWhole: !WasTrimmed);
        if (_wasCut && Expected.IsWhole)
            foreach (var table in Expected.Tables.Where(table => table.IsSpread)) await real.UntilPlacedAsync(table);
        _wasCut = !Expected.IsWhole || Paused is not null;
        foreach (var (node, release) in before)
            if (Expected.ReleaseAt(node) != release) await RealCluster.UntilRunsAsync(real[node], Expected.ReleaseAt(node));

        // The versions of the next step are then later than all before, as the model's order assumes.
        real.Clock.Move(TimeSpan.FromMilliseconds(1));
    }

    private async Task AuditAsync()
    {
        foreach (var (node, table) in Expected.Nodes.SelectMany(node => Expected.Tables.Select(table => (node, table))))
        {
            if (!await Wait.TryUntilAsync(() => CompareTableAsync(Law.NodesEndEqual, node, table)))
                throw new Difference(Law.NodesEndEqual, $"{node} cannot read {table}, although all nodes run");
        }
        foreach (var subscriber in Subscribers) await subscriber.CompareAsync(this);
        foreach (var node in HasMigrated ? Expected.Nodes : []) await Ledger.CompareAsync(real[node]);
        await Published.AuditAsync(this);
        AuditConflicts();
        if (Family is not null) await Family.AuditAsync(this);
        if (Moments is not null) await Moments.AuditAsync();
    }

    /// <summary>A record that has moved leaves its former place a moment later, and may be read there until then.</summary>
    private async Task AuditBorderAsync()
    {
        foreach (var (node, key) in Expected.Nodes.SelectMany(node => Expected.Written.Where(each => each.Table == Shop.Vault).Select(each => (node, each.Key))))
        {
            var record = Expected.Get(node, Shop.Vault, key);
            if (record is not null && Shop.ShardOf(record) == Shop.ShardOf(node)) continue;
            if (!await Wait.TryUntilAsync(() => Task.FromResult(!HasValues(node, key, orExpired: record is not null)), patience))
                throw new Difference(Law.StrictRecordsStayInside, $"{node} has {Shop.Vault}/{key}, which does not belong there");
        }

        bool HasValues(char node, string key, bool orExpired)
        {
            using var view = real[node].Data!.OpenView();
            return view.ReadRow(view.Catalog.Find(new(Shop.Vault.Name))!, KeyCodec.FromText(key)) is { HasValues: true } row
                && (orExpired || row.IsSeen(view.Now));
        }
    }

    private void AuditConflicts()
    {
        foreach (var (node, engine) in Expected.Nodes.Select(node => (node, real[node].Data!.Engine)))
        {
            var conflicts = engine.ReadConflicts(engine.Catalog.Tables.Values.Select(table => table.Id).ToHashSet(), null, 20);
            foreach (var conflict in conflicts.Select(stored => ConflictCodec.Read(stored)).Where(conflict => conflict.Lost.Stamp.Version >= _began))
            {
                var key = new ArrayBufferWriter<byte>();
                KeyCodec.ToValue(conflict.Key.Span, key);
                var record = (conflict.Table.Value, Records.Text(key.WrittenSpan));
                if (!Expected.Crossed.Contains(record)) throw new Difference(Law.OverwritesAreNoConflicts, $"{node} has noted a conflict of {record}");
            }
        }
    }

    /// <summary>The upsert before each delete also reaches a record that has expired, or that the model takes for deleted.</summary>
    private async Task TidyAsync(bool differs)
    {
        foreach (var subscriber in Subscribers) await subscriber.DisposeAsync();
        try
        {
            if (real.IsSpent) return;
            await new Heal().RunAsync(this);
            await ReplicateAsync();
            if (Expected.ReleaseAt('a') != Release.First) await new Deploy('a', Release.First).RunAsync(this);
            if (HasMigrated) await MigrateSchema.TidyAsync(real['a']);
            var keys = Expected.Written.Union(differs ? await StoredAsync() : []).ToList();
            Write[] writes = [.. new[] { Verb.Upsert, Verb.Delete }.SelectMany(verb => keys.Select(key => new Write(verb, key.Table, key.Key, Json.NoValues)))];
            await real.UntilRoutedAsync(Shop.Tables);
            foreach (var write in writes.Where(write => write.Table == Shop.Vault)) await By(Via.Operations, 'a').WriteAsync([write]);
            foreach (var ofOneKind in writes.Where(write => write.Table != Shop.Vault).GroupBy(write => write.Table == Shop.Seat))
            {
                if (ofOneKind.Key) await real['a'].UntilCurrentAsync();
                await By(Via.Operations, 'a').WriteAsync([.. ofOneKind]);
            }
            await ReplicateAsync();
        }
        catch (Exception stuck) when (stuck is Difference or Refusal)
        {
            real.IsSpent = true;
        }
    }

    private async Task<List<(Table Table, string Key)>> StoredAsync()
    {
        List<(Table, string)> stored = [];
        foreach (var table in Shop.Tables)
            foreach (var record in (await By(Via.Operations, 'a').SearchAsync(new Query(table))).EnumerateArray())
                stored.Add((table, record.Member("id").ToString()));
        return stored;
    }
}
