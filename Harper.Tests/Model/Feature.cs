using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;
using Harper.Tests.Model.Steps;

namespace Harper.Tests.Model;

/// <summary>A part of the product, as far as histories use it. Each history mixes the features that its seed chooses.</summary>
/// <param name="Odds">One history in so many has it. Features that make nodes start, deploy or wait are rare, because they are dear.</param>
/// <param name="Prepare">Adds the tables, attributes and keys that it needs.</param>
/// <param name="Draws">Each draws one kind of step; null: draw again.</param>
internal sealed record Feature(string Name, int Odds, Action<Dice> Prepare, params Func<Dice, Step?>[] Draws)
{

    private static readonly string[] Members = ["a new node", "a node that is removed", "a node that is replaced", "members that come and go"];

    /// <summary>The model does not know what a drop or a restore leaves of these.</summary>
    private static readonly string[] NotWithDrops = [.. Members, "a leaf", "an edge", "expiry", "messages", "locks"];

    private static readonly Field[] Groupable = [Shop.Name, Shop.Count, Shop.Open];

    public static readonly Feature[] All =
    [
        new("records", 1, dice => Use(dice, dice.Pick(Shop.Item, Shop.Item, Shop.Plain, Shop.Loose), dice.Many(1, 3, () => dice.Pick(Shop.Fields))),
            Write, Write, Write, Search, Search, Read),
        new("tables without types", 6, dice => Use(dice, Shop.Loose, dice.Pick(Groupable))),
        new("odd keys", 8, dice => dice.Keys.Add(dice.Pick("package.json", "some.name", "x/y", "1", "ü %"))),
        new("a second record", 2, dice => dice.Keys.AddRange("b", dice.Pick("b", "c"))),
        new("counters", 5, dice => dice.Fields.Add(Shop.Count)),
        new("relationships", 6, dice => Use(dice, Shop.Team, Shop.TeamId, Shop.Count), Search),
        new("near vectors", 6, dice => dice.Fields.Add(Shop.Place), Nearest, Nearest) { Opening = [Nearest], Ending = [Nearest] },
        new("transactions", 4, Nothing, Transaction),
        new("deleting by query", 5, Nothing, DeleteFound),
        new("writing back", 5, dice => dice.Fields.Add(dice.Pick(Shop.Photo, dice.Pick(Shop.Fields))), WriteBack),
        new("generated keys", 8, dice => Use(dice, Shop.Ticket), GenerateKey, GenerateKey,
            dice => dice.Commit(dice.Write(Shop.Ticket, dice.Pick(Commit.LastKey, Commit.NextKey)))) { Opening = [GenerateKey], Ending = [GenerateKey] },
        new("expiry", 4, dice => Use(dice, dice.Pick(Shop.Session, Shop.Token), Shop.Until).Expires = dice.OneIn(2),
            TimePasses, TimePasses) { Ending = [TimePasses, TimePasses] },
        new("crossing writes", 3, Nothing, Write, Write, dice => dice.OneIn(2) ? Stall(dice) : new Heal()) { Opening = [Stall] },
        new("subscribers", 5, Nothing, Subscribe, dice => new SubscriberMoves(dice.Node())) { Opening = [Subscribe] },
        new("roles", 12, dice => dice.Fields.Add(Shop.Hidden),
            dice => new Pry(dice.Node(), dice.Table()), dice => dice.OneIn(3) ? new RightsEnd(dice.Node()) : null),
        new("messages", 8, Nothing, Publish.Draw, Publish.Draw, dice => new ListenerMoves(dice.Node())) { Opening = [Publish.Draw] },
        new("nonsense", 8, Nothing, Nonsense.Draw),
        new("loads and exports", 20, dice => dice.Fields.Add(Shop.Name), Load, dice => new Export(dice.Node(), dice.Table(), dice.Pick("json", "csv"))),
        new("spread tables", 25, dice => Use(dice, Shop.Spread), dice => dice.OneIn(8) ? new ValuesMove(dice.Node()) : null),
        new("records that move", 40, dice => Use(dice, Shop.Roaming, Shop.Count), Write),
        new("strict tables", 40, dice => Use(dice, Shop.Vault, Shop.Open), Write),
        new("agreed tables", 12, dice => Use(dice, Shop.Seat, Shop.Name).Keys.Add("b"), Write, Transaction),
        new("read leases", 97, dice => Use(dice, Shop.Seat, Shop.Name), LeasedWrite.Draw) { GoesBySeed = true, Opening = [LeasedWrite.Draw] },
        new("cuts", 100, Nothing, CutOff, dice => dice.OneIn(2) ? new Heal() : null) { Opening = [CutOff] },
        new("deployments", 400, dice => Use(dice, Shop.Item, Shop.Name), Deploy) { Opening = [Deploy], Ending = [Deploy, Write, Write] },
        new("new indexes", 800, dice => Use(dice, Shop.Plain, Shop.Name), Search) { Opening = [Write, dice => new Deploy(dice.Node(), Release.PlainIsIndexed)] },
        new("restarts", 400, Nothing, dice => dice.OneIn(2) ? Stop(dice) : new Heal()) { Opening = [Stop] },
        new("callers that move", 10, dice => dice.Fields.Add(Shop.Count), WriteAndMove.DrawStep) { Opening = [WriteAndMove.DrawStep] },
        new("versions", 8, Nothing, WriteIfUnchanged.DrawStep) { Opening = [WriteIfUnchanged.DrawStep] },
        new("a new node", 4000, dice => dice.Nodes += "d", _ => new Join('d')) { Ending = [_ => new Join('d')] },
        new("open records", 50, dice => dice.Fields.Add(Shop.Open)),
        new("paused links", 200, Nothing, Pause, dice => dice.OneIn(2) ? new Heal() : null) { Opening = [Pause] },
        new("many records", 3, dice => dice.Keys.AddRange("b", "c", "d", "e", "f", "g"), Search) { Opening = [Fill] },
        new("counts and groups", 2, dice => dice.Fields.Add(dice.Pick(Groupable)), Count, Count, Summarize),
        new("questions after a start", 600, Nothing, AfterStart) { Ending = [AfterStart] },
        new("questions beside writes", 6, Nothing,
            dice => (Question(dice), dice.OneIn(3) ? Transaction(dice) : Write(dice)) is ({ } question, { } commit) ? new Meanwhile(question, commit) : null),
        new("stored blobs", 60, dice => Use(dice, Shop.Plain), StoreBlob.Draw) { Opening = [StoreBlob.Draw] },
        new("bursts", 15, dice => dice.Fields.Add(Shop.Count), Burst) { Opening = [Burst] },
        new("trimmed logs", 200, Nothing, dice => new TrimLog(dice.Node()))
        {
            Opening = [_ => new CutOff('c'), Write, Write, _ => new TrimLog('a'), _ => new TrimLog('b'), dice => dice.OneIn(2) ? new TrimLog('c') : null],
        },
        new("locks", 30, Nothing, UseLock.Draw, UseLock.Draw) { Opening = [UseLock.Draw] },
        new("a node that is removed", 5000, Nothing) { Opening = [dice => Drain(dice, 'b')] },
        new("a node that is replaced", 5000, Nothing) { Opening = [Remove, Write, _ => new Join('b')] },
        new("members that come and go", 8000, dice => dice.Nodes += "d", ComeOrGo, ComeOrGo)
        {
            Opening = [_ => new Join('d'), Write, dice => Drain(dice, dice.Pick('b', 'd')) with { Restarts = dice.OneIn(2) }],
        },
        new("row rules", 4, dice => dice.Fields.AddRange((dice.Tenant = dice.Pick(Tenant.All)).Fields)) { GoesBySeed = true, Around = AsTenant.Among },
        new("words", 13, SeekWords, Search, Count) { GoesBySeed = true, Ending = [Search, Search] },
        new("rules with paths", 8, UsePaths, Link, Link, Search)
        {
            GoesBySeed = true,
            Without = ["undos and drops", "restores"],
            Opening = [dice => dice.Commit(dice.Write(Shop.Team, "a", Verb.Put)), Link],
            Around = AsTenant.Among,
        },

        // One place of the strict table has a single node, and an edge joins among steps that it must know by their types.
        new("confirmations by default", 9, Nothing)
        {
            GoesBySeed = true,
            YieldsTo = ["strict tables", "an edge"],
            Around = (_, steps) => Confirmed.Among(steps),
        },
        new("files", 47, dice => Use(dice, Shop.Item, Shop.Photo), Upload, Upload, Download, Download)
        {
            GoesBySeed = true,
            Opening = [Upload],
            Ending = [Upload, Download, Download],
        },
        new("migrations", 211, Nothing, MigrateSchema.Draw, MigrateSchema.Draw, MigrateSchema.Draw)
        {
            GoesBySeed = true,
            YieldsTo = ["restores", "confirmations by default", "row rules", "rules with paths"],
            Opening = [MigrateSchema.Draw, MigrateSchema.Draw],
            Ending = [MigrateSchema.Draw],
        },
        new("constraints", 53, Nothing, WriteKin.Draw, WriteKin.Draw, WriteKin.Draw, WriteLarge.Draw)
        {
            GoesBySeed = true,
            YieldsTo = ["undos and drops", "restores", "confirmations by default", "row rules", "rules with paths"],
            Opening = [WriteKin.Draw, WriteKin.Draw],
            Ending = [WriteKin.Draw, WriteLarge.Draw, WriteKin.Draw],
        },
        new("a bucket", 300, Nothing, _ => new NoteMoment())
        {
            GoesBySeed = true,
            Without = ["a new node", "a node that is replaced", "members that come and go"],
            Around = (_, steps) => [steps[0], new BucketBegins(), .. steps.Skip(1)],
        },
        new("undos and drops", 250, UseTickets, _ => new NoteMoment(), Undo.Draw, Undo.Draw, Drop.Draw, Drop.Draw, GenerateKey, ChangeSchema)
        {
            GoesBySeed = true,
            Without = NotWithDrops,
            Opening = [GenerateKey, _ => new NoteMoment()],
            Ending = [GenerateKey, Undo.Draw],
            Around = (_, steps) => [steps[0], new BucketBegins(), .. steps.Skip(1)],
        },

        // Its seeds are among those of the feature before, whose moments it needs.
        new("restores", 1250, Nothing, Restore, Restore) { GoesBySeed = true, Ending = [Restore, GenerateKey, Undo.Draw] },

        // An edge joins among steps that it must know by their types, and the model does not know what a restore leaves of a round.
        new("offline devices", 11, Nothing) { GoesBySeed = true, YieldsTo = ["an edge", "undos and drops", "restores"], Around = DeviceName.Among },
        new("a leaf", 25, dice => dice.Nodes += $"{RealCluster.Leaf}{RealCluster.Leaf}")
        {
            Without = [.. Members, "an edge"],
            Around = (_, steps) => [new LeafJoins(), .. steps],
        },
        new("an edge", 40, dice => dice.Fields.Add(Shop.Open)) { Without = [.. Members], Around = EdgeJoins.Among },
        new("slow actors", 8, Nothing) { Around = (dice, steps) => [SlowActors.Draw(dice), .. steps] },
        new("tiny thresholds", 1, Nothing) { Around = (dice, steps) => dice.OneIn(6) ? steps : [Lower.Draw(dice), .. steps] },
    ];

    /// <summary>Steps that follow the first writes of every history with this feature.</summary>
    public Func<Dice, Step?>[] Opening { get; init; } = [];

    public Func<Dice, Step?>[] Ending { get; init; } = [];

    /// <summary>Features that a history with this one does not have, because the product does not serve them together.</summary>
    public string[] Without { get; init; } = [];

    /// <summary>Features beside which this one is left out.</summary>
    public string[] YieldsTo { get; init; } = [];

    /// <summary>No dice choose it, so that the other seeds keep their histories.</summary>
    public bool GoesBySeed { get; init; }

    /// <summary>Adds steps before and between all others.</summary>
    public Func<Dice, List<Step>, List<Step>> Around { get; init; } = (_, steps) => steps;

    /// <param name="sure">Features that the history has whatever its seed says.</param>
    public static List<Step> History(int seed, params string[] sure)
    {
        var dice = new Dice(seed);
        var chosen = All.Where(feature => (feature.GoesBySeed ? seed % feature.Odds == feature.Odds / 2 : dice.OneIn(feature.Odds))
            || sure.Contains(feature.Name)).ToList();
        chosen.RemoveAll(feature => !sure.Contains(feature.Name) && feature.Without.Intersect(sure).Any());
        var excluded = chosen.SelectMany(feature => feature.Without).ToList();
        chosen.RemoveAll(feature => excluded.Contains(feature.Name));
        var names = chosen.ConvertAll(feature => feature.Name);
        chosen.RemoveAll(feature => feature.YieldsTo.Intersect(names).Any());
        foreach (var feature in chosen) feature.Prepare(dice);
        var draws = chosen.SelectMany(feature => feature.Draws).ToArray();
        List<Step> steps =
        [
            .. dice.Many(1, 3, () => Draw(Write)), .. chosen.SelectMany(feature => feature.Opening).Select(draw => draw(dice)).OfType<Step>(),
            .. dice.Many(4, 9, () => Draw(draws)), .. chosen.SelectMany(feature => feature.Ending).Select(draw => draw(dice)).OfType<Step>(),
        ];
        return chosen.Aggregate(steps, (inner, feature) => feature.Around(dice, inner));

        Step Draw(params Func<Dice, Step?>[] among) => dice.Pick(among)(dice) ?? Draw(among);
    }

    private static void Nothing(Dice dice)
    {
    }

    private static Dice Use(Dice dice, Table table, params Field[] fields)
    {
        // Steps meet more often where a history keeps to one table.
        if (table != Shop.Team && dice.OneIn(2)) dice.Tables.Clear();
        dice.Tables.Add(table);
        dice.Fields.AddRange(fields);
        return dice;
    }

    private static void UsePaths(Dice dice)
    {
        dice.Tables.AddRange(Shop.Team, Shop.Item);
        dice.Fields.AddRange((dice.Tenant = dice.Pick(Tenant.WithPaths)).Fields);
    }

    /// <summary>Writes a record into which a rule with paths looks.</summary>
    private static Commit? Link(Dice dice) => dice.Commit(dice.Write(dice.Pick(Shop.Team, Shop.Item), dice.Pick("a", "a", "b")));

    private static Commit? Write(Dice dice) => dice.Table() is var table ? dice.Commit(dice.Write(table, dice.Key(table))) : null;

    private static Commit? Upload(Dice dice)
    {
        if (dice.Table() is not { IsDeclared: true } table) return null;
        var write = dice.Write(table, dice.Key(table), dice.Pick(Verb.Put, Verb.Upsert));
        var content = Json.Of($"upload {dice.Below(3)}{dice.Pick("", Shop.Padding, Shop.Padding)}");
        return new(dice.Node(), Via.Rest, write with { Values = write.Values.SetItem(Shop.Photo.Name, content), Expires = null, IsUpload = true });
    }

    private static Download? Download(Dice dice) => dice.Table() is { IsDeclared: true } table ? new(dice.Node(), table, dice.Key(table)) : null;

    private static TimePasses TimePasses(Dice dice) => new(Sweeps: dice.OneIn(2));

    /// <summary>A read of a spread table would wait for its deadline while the network stalls.</summary>
    private static Stall? Stall(Dice dice) => dice.Tables.Exists(table => table.IsSpread) ? null : new();

    private static CutOff CutOff(Dice dice) => new(dice.Node());

    private static Pause Pause(Dice dice)
    {
        var (node, peer) = (dice.Node(), dice.Node());
        return new(node, peer != node ? peer : dice.Nodes.First(other => other != node));
    }

    private static Stop Stop(Dice dice) => new(dice.Node());

    private static Deploy Deploy(Dice dice) => new(dice.Node(), dice.Pick(Enum.GetValues<Release>()));

    private static void SeekWords(Dice dice)
    {
        dice.Fields.AddRange(Shop.Name, Shop.Tags);
        dice.SeeksWords = true;
    }

    private static void UseTickets(Dice dice) => dice.Tables.Add(Shop.Ticket);

    private static Deploy ChangeSchema(Dice dice) => new(dice.Node(), dice.Pick(Release.First, Release.ItemsNeedNames, Release.PlainIsIndexed));

    private static Restore Restore(Dice dice) => new(dice.Below(3));

    private static Search Search(Dice dice) => new(dice.Node(), dice.Query(dice.Table()));

    private static Read Read(Dice dice)
    {
        var table = dice.Table();
        return new(dice.Node(), table, dice.Key(table));
    }

    private static Count? Count(Dice dice) =>
        new Count(dice.Node(), dice.Query(dice.Table()) with { SortBy = null, Limit = null }) is { Roads.Length: > 0 } count ? count : null;

    private static Summarize? Summarize(Dice dice)
    {
        var query = dice.Query(dice.Table()) with { SortBy = null, Limit = null };
        var by = dice.Pick([.. dice.Fields.Intersect(Groupable).DefaultIfEmpty(Shop.Name)]);
        return Via.Sql.To(null!, 0).Expresses(query) ? new(dice.Node(), query, dice.Pick(Enum.GetValues<Summary>()), by.Name) : null;
    }

    private static Question? Question(Dice dice) => dice.Pick<Func<Dice, Question?>>(Read, Search, Search, Count, Count, Summarize, NearestIfPlaced)(dice);

    private static Search? NearestIfPlaced(Dice dice) => dice.Fields.Contains(Shop.Place) ? Nearest(dice) : Search(dice);

    private static AfterStart? AfterStart(Dice dice) => Question(dice) is { } question ? new(question, dice.Below(Vias.All.Length)) : null;

    /// <summary>Writes most keys of a table in one transaction.</summary>
    private static Commit? Fill(Dice dice)
    {
        var table = dice.Table();
        var keys = table == Shop.Ticket ? ["1", "2", "3", "4", "5"] : dice.Keys.Distinct().Where(_ => !dice.OneIn(5));
        var writes = keys.Select(key => dice.Write(table, key, Verb.Upsert)).Where(write => !write.IsWrong).ToArray();
        return writes.Length > 1 ? dice.Commit(writes) : null;
    }

    private static Burst Burst(Dice dice)
    {
        var table = dice.Table();
        return new(dice.Node(), table, dice.Key(table));
    }

    /// <summary>Only b has no place of the strict table to itself.</summary>
    private static Remove Remove(Dice dice) => dice.OneIn(2) ? new('b', IsDead: true) : Drain(dice, 'b');

    private static Step ComeOrGo(Dice dice) => (dice.Pick('b', 'd'), dice.Below(4)) switch
    {
        (var node, < 2) => new Join(node),
        (var node, 2) => new Remove(node, IsDead: true),
        (var node, _) => Drain(dice, node) with { Restarts = dice.OneIn(2) },
    };

    private static Remove Drain(Dice dice, char node) => new(node, IsDead: false)
    {
        Meanwhile =
        [
            .. dice.Many(2, 5, () => Write(dice)).OfType<Commit>().Where(commit => commit is { NeedsMajority: false, Via: not Via.Client })
                .Select(commit => commit with { Node = node }),
        ],
    };

    private static Search? Nearest(Dice dice) => dice.Table() is { IsDeclared: true } table
        ? new(dice.Node(), dice.Query(table) with { SortBy = Shop.Place.Name, Descending = false, Target = [dice.Below(3), dice.Below(2)] })
        : null;

    /// <summary>A table without types would get numbers beside its texts as keys, which the client's class cannot hold.</summary>
    private static Commit? GenerateKey(Dice dice) =>
        dice.Pick(Shop.Ticket, dice.Table()) is { IsDeclared: true } table ? dice.Commit(dice.Write(table, null)) : null;

    private static Commit? Transaction(Dice dice) => dice.Commit([.. dice.Many(2, 3, dice.Table).Select(table => dice.Write(table, dice.Key(table)))]);

    private static DeleteFound? DeleteFound(Dice dice)
    {
        var query = dice.Query(dice.Table()) with { SortBy = null, Limit = null };
        var via = dice.Pick(Via.Rest, Via.Sql, Via.JavaScript);
        return Vias.That(road => road.Reaches(query.Table) && road.Expresses(query)).Contains(via) ? new(dice.Node(), via, query) : null;
    }

    private static WriteBack WriteBack(Dice dice)
    {
        var table = dice.Table();
        return new(dice.Node(), dice.Via(road => road.Reaches(table) && road is not (SqlRoad or GraphQlRoad))!.Value, table, dice.Key(table));
    }

    private static Subscribe? Subscribe(Dice dice)
    {
        var query = dice.Query(dice.Table()) with { SortBy = null, Limit = null };
        var via = dice.Via(road => road is RestRoad or ClientRoad && road.Reaches(query.Table) && road.Expresses(query));
        return via is null ? null : new(dice.Node(), via.Value, query);
    }

    private static Load Load(Dice dice)
    {
        var table = dice.Table();
        var keys = table == Shop.Ticket ? ("1", "2") : ("a", "b");
        var name = dice.Pick("TRUE", "NaN", "007", "12", "=1+1", "it's \"so\",\nor not");
        return new(dice.Node(), table, [(keys.Item1, "Oslo", 1), (keys.Item2, name, dice.OneIn(2) ? null : 2)]);
    }
}
