using System.Text;
using System.Text.Json;
using Harper.Core.Conflicts;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;

namespace Harper.Tests.Model.Steps;

/// <summary>
/// A device with its queue, which speaks to the nodes as the TypeScript client does (ADR 37). The model hears every answer, also those that the device loses.
/// </summary>
internal sealed class OfflineDevice(World world, Tenant? tenant)
{
    private readonly string _id = $"{Guid.NewGuid():N}";
    private readonly List<Queued[]> _queue = [];
    private readonly Dictionary<string, double> _after = [];
    private readonly List<Round> _rounds = [];
    private Round? _sending;

    public bool HasWrites => _queue.Count > 0;

    public bool HasSent => _rounds.Count > 0;

    /// <summary>A spread table lets its writes wait for its holders, until a deadline that the model cannot afford.</summary>
    public bool WritesSpread => _queue.Concat(_rounds.SelectMany(round => round.Writes)).Any(write => write.Any(one => one.Write.Table.IsSpread));

    /// <summary>Queues a transaction. Its user sees the records of a node, with the waiting writes on top.</summary>
    public void Write(char node, Write[] writes)
    {
        using var asking = world.Expected.For(tenant);
        foreach (var (origin, version) in world.Real[node].Data!.Engine.Positions.Through) Note(origin.Value, version);
        List<Queued> queued = [];
        foreach (var write in writes)
        {
            var last = _queue.SelectMany(each => each).Concat(queued).LastOrDefault(each => (each.Write.Table, each.Write.Key) == (write.Table, write.Key));
            var seen = last is null ? world.Expected.Search(node, new Query(write.Table)).GetValueOrDefault(write.Key!) : last.Shown;
            queued.Add(new(write with { IsEditOfDevice = write.Verb == Verb.Update || (write.Verb == Verb.Put && seen is not null) }, seen));
        }

        _queue.Add([.. queued]);
    }

    /// <summary>Binds the waiting writes to a node, unless a round is open. False: the node cannot say its name now.</summary>
    public async Task<bool> BindAsync(char node)
    {
        if (_sending is not null) return true;
        var table = _queue[0][0].Write.Table.Name;
        if (await AskAsync(node, new { tables = new[] { table } }) is not { } greeting) return false;
        var road = (RestRoad)Via.Rest.To(world.Real[node], world.Start);
        _rounds.Add(_sending = new([.. _queue], new
        {
            user = greeting.Member("user"),
            device = _id,
            database = "data",
            node = greeting.Member("tables").Member(table).Member("node"),
            round = _rounds.Count + 1,
            tag = $"{Guid.NewGuid():N}",
            after = _after.ToDictionary(),
            writes = _queue.Select(write => write.Select(one => road.ChangeOfDevice(one.Write, one.Seen)).ToList()).ToList(),
        }));
        return true;
    }

    /// <summary>Sends the open round. False: the node lets it wait.</summary>
    public async Task<bool> SendAsync(char node, bool losesAnswer)
    {
        if (await RunAsync(node, _sending!) is not { } answer) return false;
        if (losesAnswer) return true;
        _queue.RemoveRange(0, answer.Member("refusal").IsNull() ? answer.Member("taken").GetInt32() : 1);
        Note(answer.Member("origin").ToString(), answer.Member("version").GetDouble());
        _sending = null;
        return true;
    }

    /// <summary>A copy of an earlier request arrives, as when a browser or a proxy has sent it again.</summary>
    public Task RepeatAsync(char node, int roundsAgo) => RunAsync(node, _rounds[Math.Max(0, _rounds.Count - 1 - roundsAgo)]);

    private void Note(string origin, double version) => _after[origin] = Math.Max(version, _after.GetValueOrDefault(origin));

    private async Task<JsonElement?> RunAsync(char node, Round round)
    {
        JsonElement answer;
        try
        {
            if (await AskAsync(node, round.Body) is not { } given) return null;
            answer = given;
        }
        catch (Refusal refusal) when (refusal.Status == 409 && round != _rounds[^1])
        {
            return null;
        }

        var (taken, version) = (answer.Member("taken").GetInt32(), answer.Member("version").GetDouble());
        if (round.Outcome is { } first)
        {
            return first.Taken == taken && (taken == 0 || first.Version == version) ? answer
                : throw new Difference(Law.WritesCountOnce, $"a round that took {first.Taken} writes at {first.Version} got {answer} from {node}");
        }

        round.Outcome = (taken, version);
        using var asking = world.Expected.For(tenant);
        if (!answer.Member("refusal").IsNull() && Takes(node, round.Writes[0]))
            throw new Difference(Law.ValidRequestsAreTaken, $"{node} answered the device {answer}");
        if (taken == 0) return answer;
        Queued[] together = [.. round.Writes.Take(taken).SelectMany(write => write)];
        if (!Takes(node, together)) throw new Difference(Law.InvalidRequestsAreRefused, $"{node} took {taken} writes of the device");
        Apply(node, together, version);
        return answer;
    }

    private bool Takes(char node, Queued[] writes) =>
        writes.All(one => one.Write.Table != Shop.Seat && one.Write.Table != Shop.Vault) && world.Expected.Takes(node, [.. writes.Select(one => one.Write)]);

    private void Apply(char node, Queued[] writes, double version)
    {
        var effective = world.Expected.Effective(node, [.. writes.Select(one => one.Write)]);
        HashSet<(Table, string?)> written = [];
        foreach (var one in writes.Where(one => effective.Contains(one.Write, ReferenceEqualityComparer.Instance)))
        {
            var (table, key) = (one.Write.Table, one.Write.Key!);
            var before = world.Expected.Get(node, table, key) ?? Json.NoValues;
            world.Expected.Apply(node, one.Write);
            var after = world.Expected.Get(node, table, key) ?? Json.NoValues;

            // The model does not know how a read shows a photo, so its devices have seen none.
            var unseen = before.Where(value => one.Overwrites(value.Key)
                && (value.Key == Shop.Photo.Name || (Differs(value, one.Seen) && Differs(value, after)))).Select(value => value.Key).ToList();
            if (unseen.Count > 0) world.Expected.Crossed.Add((table.Name, key));
            unseen.Remove(Shop.Photo.Name);
            if (written.Add((table, key)) && unseen.Count > 0) DemandConflict(node, one.Write, unseen, version);
        }

        static bool Differs(KeyValuePair<string, JsonElement> value, RecordValues? record) =>
            !JsonElement.DeepEquals(value.Value, record?.Member(value.Key) ?? Json.Null);
    }

    private void DemandConflict(char node, Write write, List<string> unseen, double version)
    {
        var engine = world.Real[node].Data!.Engine;
        var conflicts = engine.ReadConflicts(new HashSet<int> { engine.Catalog.Find(new(write.Table.Name))!.Id }, null, 30);
        if (!conflicts.Select(stored => ConflictCodec.Read(stored)).Any(one => one.Won.Stamp.Version == version && unseen.All(one.Attributes.Contains)))
            throw new Difference(Law.UnseenValuesAreConflicts, $"{node} has noted no conflict of {string.Join(", ", unseen)} for {write}");
    }

    /// <returns>Null: the node lets the device wait.</returns>
    private async Task<JsonElement?> AskAsync(char node, object body)
    {
        world.Real[node].PatienceOfRounds = TimeSpan.FromMilliseconds(world.IsStalled ? 10 : world.Expected.IsWhole ? 3000 : 300);
        try
        {
            var content = new StringContent(Json.Text(body), Encoding.UTF8, "application/vnd.harper.device");
            return JsonElement.Parse(await world.Real[node].As(tenant?.Name).RestAsync("POST", "/.well-known/harper-device", content));
        }
        catch (Refusal refusal) when (refusal.Status == 503 || (refusal.Status == 502 && WritesSpread))
        {
            return null;
        }
    }

    /// <param name="Seen">Null: the device showed no such record.</param>
    private sealed record Queued(Write Write, RecordValues? Seen)
    {
        /// <summary>The record as the device shows it afterwards.</summary>
        public RecordValues? Shown => Write.Verb == Verb.Delete || (Write.Verb == Verb.Update && Seen is null) ? null
            : ExpectedCluster.Patched(Write.Verb == Verb.Update ? Seen! : Json.NoValues, Write.IsWrong ? Json.NoValues : Write.Values);

        public bool Overwrites(string name) =>
            Write.Verb != Verb.Update || (Write.Values.TryGetValue(name, out var value) && Expected.Write.AmountOf(value) is null);
    }

    private sealed class Round(List<Queued[]> writes, object body)
    {
        public List<Queued[]> Writes => writes;

        public object Body => body;

        /// <summary>Null: no node has ended it.</summary>
        public (int Taken, double Version)? Outcome { get; set; }
    }
}
