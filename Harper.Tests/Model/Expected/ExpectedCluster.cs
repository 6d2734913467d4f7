using System.Text.Json;

namespace Harper.Tests.Model.Expected;

/// <summary>
/// A cluster as its users see it. There is one list of all that was ever done, and each node knows a part of it. What a node shows is that part, played in the
/// order of the list. Nodes that reach each other know the same. Logs, indexes, holders and restarts are absent, since they may change no answer.
/// </summary>
internal sealed class ExpectedCluster(string names)
{
    private readonly List<Fact> _facts = [];
    private readonly Dictionary<char, SortedSet<int>> _known = names.ToDictionary(name => name, _ => new SortedSet<int>());
    private (char Name, string Hubs)? _leaf;

    /// <summary>Seconds since the history began.</summary>
    public int Now { get; set; }

    public HashSet<char> Stopped { get; } = [];

    public HashSet<char> CutOff { get; } = [];

    public bool IsWhole => Stopped.Count + CutOff.Count == 0;

    public IEnumerable<char> Nodes => _known.Keys;

    public IEnumerable<char> Connected => Nodes.Where(node => IsUp(node) && (node != _leaf?.Name || _leaf.Value.Hubs.Any(IsUp)));

    public IEnumerable<char> Voters => Nodes.Where(node => node != _leaf?.Name);

    /// <summary>Every record that was written, whether it still exists or not.</summary>
    public IEnumerable<(Table Table, string Key)> Written => _facts.OfType<Change>().Select(change => (change.Table, change.Key)).Distinct();

    public IEnumerable<Table> Tables => Written.Select(record => record.Table).Distinct();

    /// <summary>The records that a node wrote while it lacked a change of theirs. Only these can have conflicts.</summary>
    public HashSet<(string Table, string Key)> Crossed { get; } = [];

    /// <summary>Searches and writes are this user's; null: the administrator's.</summary>
    public Tenant? Asker { get; private set; }

    public IDisposable For(Tenant? tenant)
    {
        Asker = tenant;
        return new Asking(this);
    }

    /// <summary>The writes that have an effect. For the asker a hidden record is not there to be deleted.</summary>
    public Write[] Effective(char node, Write[] writes) =>
        [.. writes.Where(write => write.Verb != Verb.Delete || Get(node, write.Table, write.Key!) is null || Shown(node, write.Table, write.Key!) is not null)];

    public bool Runs(char node) => _known.ContainsKey(node) && !Stopped.Contains(node);

    public IEnumerable<char> ReachedBy(char node) => Connected.Contains(node) ? Connected : [node];

    public bool HasMajority(char node) => Connected.Contains(node) && 2 * Voters.Count(IsUp) > Voters.Count();

    public void Add(char node) => _known[node] = [];

    public void AddLeaf(char node, string hubs) => (_known[node], _leaf) = ([], (node, hubs));

    public void Remove(char node) => _known.Remove(node);

    public void Replicate()
    {
        var all = Connected.SelectMany(node => _known[node]).ToList();
        foreach (var node in Connected) _known[node].UnionWith(all);
    }

    /// <summary>Gives what makes all nodes know exactly what has been done up to now.</summary>
    public Action Save()
    {
        var saved = _facts.ToList();
        return () =>
        {
            _facts.Clear();
            _facts.AddRange(saved);
            foreach (var node in Nodes.ToList()) _known[node] = [.. Enumerable.Range(0, saved.Count)];
        };
    }

    public Release ReleaseAt(char node) => Known(node).OfType<Deployment>().LastOrDefault()?.Release ?? Release.First;

    public void Deploy(char node, Release release) => Learn(node, new Deployment(release));

    public RecordValues? Get(char node, Table table, string key) => Living(node, table, key)?.Values;

    /// <summary>The records that a query takes, by their keys, before any sort or limit.</summary>
    public Dictionary<string, RecordValues> Search(char node, Query query) => (
        from written in Written
        where written.Table == query.Table
        let record = Shown(node, written.Table, written.Key)
        where record is not null && (query.Filter?.Takes(path => ValueAt(node, record, path)) ?? true)
        select (written.Key, record)).ToDictionary();

    /// <summary>Whether the node must take a transaction. Each write sees those before it.</summary>
    /// <param name="deletesMustFind">The delete of a record that does not exist fails the transaction.</param>
    public bool Takes(char node, Write[] writes, bool deletesMustFind = false)
    {
        var before = _facts.Count;
        var effective = Effective(node, writes);
        var ruled = Asker is null ? null : new RuledTransaction(Asker, effective, (table, key) => Get(node, table, key), Written, Now);
        var isTaken = (effective.Length == writes.Length || !deletesMustFind) && ruled?.MayBegin() != false && effective.All(write =>
        {
            var isValid = IsValid(node, write, deletesMustFind);
            if (isValid) Apply(node, write with { Key = write.Key ?? RuledTransaction.Generated });
            return isValid;
        });
        isTaken = isTaken && ruled?.MayEnd((table, key) => Play(node, table, key)?.Values) != false;
        var names = Written.Where(each => each.Table == Shop.Seat).Select(seat => Get(node, seat.Table, seat.Key)?.Member(Shop.Name.Name).GetString())
            .OfType<string>().ToList();
        isTaken &= names.Distinct().Count() == names.Count && writes.DistinctBy(write => write.Table == Shop.Seat).Count() == 1;
        _known[node].RemoveWhere(place => place >= before);
        _facts.RemoveRange(before, _facts.Count - before);
        return isTaken;
    }

    /// <summary>The node that takes a write decides what it becomes, and when the record expires (docs/guides/schemas.md).</summary>
    public void Apply(char node, Write write)
    {
        var (table, key) = (write.Table, write.Key!);
        var before = Living(node, table, key);
        var life = Now + Shop.LifeOf(table, ReleaseAt(node));
        if (Asker?.PathsOn(table) is { } paths) write = write with { Values = paths.Filled(write, before?.Values) };
        if (write.Verb == Verb.Delete)
        {
            if (before is not null || write.IsBlind) Learn(node, new Change(table, key, Verb.Delete, write.Values, null, null));
        }
        else if (write.IsEditOfDevice && before is { HasBase: true })
        {
            var removed = write.Verb == Verb.Put ? before.Values.Keys.Except(write.Values.Keys) : [];
            var values = write.Values.SetItems(removed.Select(name => KeyValuePair.Create(name, Json.Null)));
            Learn(node, new Change(table, key, Verb.Update, values, before.OwnTime, life) { IsOfDevice = true });
        }
        else if ((before is not null || write.IsBlind) && write.Verb != Verb.Put)
        {
            var kept = TimeInField(table, write.Values) is null ? before?.OwnTime : null;
            Learn(node, new Change(table, key, Verb.Update, write.Values, write.Expires ?? kept, life));
        }
        else
        {
            Learn(node, new Change(table, key, Verb.Put, write.Values, write.Expires, life));
        }
    }

    public static int? TimeInField(Table table, RecordValues values) =>
        table == Shop.Token && values.Member(Shop.Until.Name) is var time && !time.IsNull() ? time.GetInt32() : null;

    public static RecordValues Patched(RecordValues values, RecordValues patch)
    {
        foreach (var (name, value) in patch)
        {
            if (value.IsNull()) values = values.Remove(name);
            else if (Write.AmountOf(value) is not { } amount) values = values.SetItem(name, value);
            else values = values.SetItem(name, Json.Of(amount + (values.TryGetValue(name, out var sum) ? sum.GetInt32() : 0)));
        }
        return values;
    }

    private RecordValues? Shown(char node, Table table, string key) =>
        Get(node, table, key) is { } record && Asker?.Reads(table, record, Surroundings.Of((other, id) => Get(node, other, id), Written, Now)) != false
            ? record : null;

    private bool IsUp(char node) => !Stopped.Contains(node) && !CutOff.Contains(node);

    private bool IsValid(char node, Write write, bool deletesMustFind)
    {
        var exists = write.Key is not null && Get(node, write.Table, write.Key) is not null;
        if (write.Verb == Verb.Delete) return exists || !deletesMustFind;
        if (write.IsWrong || (write.Verb == Verb.Insert && exists) || ((write.Verb == Verb.Update || write.IsEditOfDevice) && !exists)) return false;
        if (!Shop.NeedsName(write.Table, ReleaseAt(node))) return true;
        return write.Values.TryGetValue(Shop.Name.Name, out var name) ? !name.IsNull() : exists && write.Verb != Verb.Put;
    }

    private Row? Living(char node, Table table, string key) =>
        Play(node, table, key) is { } row && !((row.OwnTime ?? TimeInField(table, row.Values) ?? row.EndOfLife) <= Now) ? row : null;

    /// <summary>Rules 1, 2 and 4: changes count in their order, only a device's update leaves a deleted record deleted, and every addition counts.</summary>
    private Row? Play(char node, Table table, string key)
    {
        var (row, isVoid) = ((Row?)null, false);
        foreach (var change in Known(node).OfType<Change>().Where(change => change.Table == table && change.Key == key))
        {
            var values = Patched(change.Kind == Verb.Update ? row?.Values ?? Json.NoValues : Json.NoValues, change.Values);
            var hasBase = change.Kind == Verb.Put || row?.HasBase == true;
            row = change.Kind == Verb.Delete ? null : new Row(values, change.OwnTime, change.EndOfLife, hasBase);
            isVoid = change.IsOfDevice && !hasBase;
        }
        return isVoid ? null : row;
    }

    private JsonElement ValueAt(char node, RecordValues record, string path) => path.Split('.') switch
    {
        ["twice"] => record.TryGetValue(Shop.Count.Name, out var count) ? Json.Of(2 * count.GetInt32()) : Json.Null,
        [Words.Field] => Json.Of(new[] { record.Member(Shop.Name.Name), record.Member(Shop.Tags.Name) }.Where(value => !value.IsNull())),
        ["team", var name] =>
            record.TryGetValue(Shop.TeamId.Name, out var team) ? Shown(node, Shop.Team, team.ToString())?.Member(name) ?? Json.Null : Json.Null,
        [var outer, var inner] => record.Member(outer).Member(inner),
        _ => record.Member(path),
    };

    private IEnumerable<Fact> Known(char node) => _known[node].Select(place => _facts[place]);

    private void Learn(char node, Fact fact)
    {
        var unknown = _facts.Where((_, place) => !_known[node].Contains(place)).OfType<Change>();
        if (fact is Change change && unknown.Any(other => other.Table == change.Table && other.Key == change.Key)) Crossed.Add((change.Table.Name, change.Key));
        _known[node].Add(_facts.Count);
        _facts.Add(fact);
    }

    private sealed class Asking(ExpectedCluster cluster) : IDisposable
    {
        public void Dispose() => cluster.Asker = null;
    }

    private abstract record Fact;

    private sealed record Deployment(Release Release) : Fact;

    private sealed record Change(Table Table, string Key, Verb Kind, RecordValues Values, int? OwnTime, int? EndOfLife) : Fact
    {
        public bool IsOfDevice { get; init; }
    }

    /// <param name="HasBase">False: updates alone have made it, after a delete.</param>
    private sealed record Row(RecordValues Values, int? OwnTime, int? EndOfLife, bool HasBase);
}
