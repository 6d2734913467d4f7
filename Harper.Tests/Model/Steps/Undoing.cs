using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;

namespace Harper.Tests.Model.Steps;

/// <summary>What an operator does while the cluster is whole and has a bucket.</summary>
internal abstract record BucketStep : Step
{
    public override bool Applies(World world) =>
        world is { Moments.HasAny: true, Expected.IsWhole: true, Paused: null } && world.Expected.Nodes.Count() == RealCluster.FirstNodes.Length;

    protected static async Task EndSubscribersAsync(World world)
    {
        foreach (var subscriber in world.Subscribers) await subscriber.DisposeAsync();
        world.Subscribers.Clear();
    }
}

/// <summary>Brings a table back to a noted moment, also to one of the cluster from before a restore.</summary>
/// <param name="Back">How many noted moments lie between that one and now.</param>
internal sealed record Undo(char Node, Table Table, int Back, bool DeletesNewer) : BucketStep
{
    public override char? AsksLeaderFrom => Table == Shop.Seat ? Node : null;

    /// <summary>Only a and b can read enough of the bucket, and of the strict table only their own place.</summary>
    public static Undo? Draw(Dice dice) =>
        dice.Table() is var table && table != Shop.Vault ? new(dice.Pick('a', 'b'), table, dice.Below(3), dice.OneIn(3)) : null;

    public override async Task RunAsync(World world)
    {
        var (expected, moments) = (world.Expected, world.Moments!);
        var moment = moments.Before(Back);
        var (then, now) = (moment.RecordsOf(Table), expected.Search(Node, new Query(Table)));
        var isMadeAnew = moments.IsMadeAnew(Table, moment);
        var isOfFormerCluster = moment.Cluster != moments.Cluster;
        var (inBoth, keepsNewer) = (then.Keys.Where(now.ContainsKey).ToList(), !DeletesNewer);

        // Only the times of creation tell whether two such records are one, and the model does not have those.
        var inDoubt = inBoth.FindAll(key => keepsNewer && (isMadeAnew ? moments.Undone.Contains((Table, key)) : isOfFormerCluster && Table == Shop.Ticket));
        var newer = inBoth.FindAll(key => keepsNewer && isMadeAnew).Except(inDoubt).ToList();
        var coming = then.Where(record => !newer.Contains(record.Key)).ToDictionary();
        var request = Json.Of(new { operation = "undo_table", table = Table.Name, until = moment.Time, delete_newer = DeletesNewer }).ToValues();
        if (isOfFormerCluster) request = request.Add("cluster", Json.Of(moment.Cluster));
        if (await World.AttemptAsync(() => world.Real[Node].JobAsync(request)) is { } refusal)
        {
            // No node lies in all places of the strict table, so none may read what is older than the rule of that table.
            if (moments.IsMadeAnew(Shop.Vault, moment) && refusal.Answer.Contains("got its strict rule", StringComparison.Ordinal)) return;
            if (!MayBeRefused(coming, now, expected.ReleaseAt(Node))) throw refusal;
        }
        else
        {
            foreach (var key in DeletesNewer ? now.Keys.Except(then.Keys) : []) expected.Apply(Node, new Write(Verb.Delete, Table, key, Json.NoValues));
            foreach (var (key, record) in coming)
            {
                if (inDoubt.Contains(key) && !await HasAsync(world, key, record)) continue;
                expected.Apply(Node, new Write(Verb.Put, Table, key, record));
                moments.Undone.Add((Table, key));
            }
        }

        await world.CompareTableAsync(Law.UndosKeepNewRecords, Node, Table);
    }

    public override IEnumerable<Step> Simpler() => DeletesNewer ? [this with { DeletesNewer = false }] : [];

    public override string ToString() => $"{Node}: Undo {Table} to the noted moment {Back} before the last{(DeletesNewer ? ", and delete newer records" : "")}";

    private bool MayBeRefused(Dictionary<string, RecordValues> coming, Dictionary<string, RecordValues> now, Release release)
    {
        if (Shop.NeedsName(Table, release)) return coming.Values.Any(record => !record.ContainsKey(Shop.Name.Name));
        var names = coming.Concat(now.Where(record => !DeletesNewer)).Select(record => (record.Key, Name: record.Value.Member(Shop.Name.Name).GetString()));
        return Table == Shop.Seat && names.Where(each => each.Name is not null).Distinct().CountBy(each => each.Name!).Any(name => name.Value > 1);
    }

    private async Task<bool> HasAsync(World world, string key, RecordValues record)
    {
        var road = world.By(Via.Operations, Node);
        if (World.Compare(road, new Dictionary<string, RecordValues> { [key] = record }, [await road.GetAsync(Table, key)]) is not null) return false;
        return !record.TryGetValue(Shop.Photo.Name, out var photo)
            || await ((ScriptRoad)world.By(Via.JavaScript, Node)).BlobAsync(Table, key) == photo.GetString();
    }
}

/// <summary>Drops a table on all nodes, and makes it anew as the application declares it.</summary>
internal sealed record Drop(char Node, Table Table) : BucketStep
{
    /// <summary>The whole database goes.</summary>
    public bool TakesDatabase { get; init; }

    /// <summary>An undo makes the table again, before the application can.</summary>
    public Undo? Undo { get; init; }

    public static Drop Draw(Dice dice) => (dice.Below(4), Steps.Undo.Draw(dice)) switch
    {
        (0, _) => new(dice.Node(), dice.Table()) { TakesDatabase = true },
        (1, { } undo) => new(dice.Node(), undo.Table) { Undo = undo },
        _ => new(dice.Node(), dice.Table()),
    };

    public override async Task RunAsync(World world)
    {
        var (real, moments) = (world.Real, world.Moments!);
        await EndSubscribersAsync(world);
        await moments.UntilWrittenAsync();
        await real[Node].UntilCurrentAsync();
        real.IsSpent |= TakesDatabase;
        await real[Node].DoAsync(TakesDatabase
            ? (object)new { operation = "drop_database", database = "data", replicated = true }
            : new { operation = "drop_table", database = "data", table = Table.Name, replicated = true });
        foreach (var table in TakesDatabase ? Shop.Tables : [Table])
        {
            moments.NoteMadeAnew(table);
            foreach (var key in world.Expected.Search(Node, new Query(table)).Keys)
                world.Expected.Apply(Node, new Write(Verb.Delete, table, key, Json.NoValues));
        }

        world.Expected.Replicate();
        if (Undo is not null) await Undo.RunAsync(world);
        await real.FurnishAgainAsync(Undo?.Node ?? Node, world.Expected.ReleaseAt(Node));
        await moments.UntilWrittenAsync();
    }

    public override IEnumerable<Step> Simpler() => TakesDatabase || Undo is not null ? [new Drop(Node, Table)] : [];

    public override string ToString() => $"{Node}: Drop {(TakesDatabase ? "the database" : Table.Name)}, and make it anew{(Undo is null ? "" : $" by {Undo}")}";
}

/// <summary>All nodes are lost. One is restored to a noted moment, and empty ones join it under the former names.</summary>
internal sealed record Restore(int Back) : BucketStep
{
    public override async Task RunAsync(World world)
    {
        await EndSubscribersAsync(world);
        await world.Moments!.RestoreAsync(world.Moments.Before(Back));
    }

    public override string ToString() => $"all nodes are lost, and the noted moment {Back} before the last is restored";
}
