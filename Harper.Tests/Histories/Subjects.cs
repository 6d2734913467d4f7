using Harper.Tests.Support;
using static Harper.Tests.Histories.Register;

namespace Harper.Tests.Histories;

/// <summary>One record by REST: puts with and without conditions, deletes and current reads.</summary>
internal sealed class OneRecord(string table, string key, bool isCurrent = true) : Subject<string>(key, Absent)
{
    private volatile Tuple<string, string>? _lastRead;

    public override async Task<Exchange> WriteAsync(TestNode node, Random random)
    {
        var (value, choice) = (NewValue(), random.Next(6));
        Task<Exchange> PutAsync((string, string)? condition) => Exchange.PutAsync(node, $"{table}/{Name}", new { value }, Patience, condition);
        if (choice == 0) return await OverwriteAsync(node);
        if (choice > 2 && _lastRead is var (expected, tag))
            return Wrote(await PutAsync(("If-Match", tag)), $"swap {expected} for {value}", Swap(expected, value), (412, Differs(expected)));
        if (choice != 1) return Wrote(await PutAsync(("If-None-Match", "*")), $"create {value}", Swap(Absent, value), (412, Differs(Absent)));
        var deleted = await Exchange.OperationAsync(node, new { operation = "delete", table, ids = new[] { Name } }, Patience);
        return Wrote(deleted, "delete", deleted.IsDone && deleted.Json.GetProperty("deleted_hashes").GetArrayLength() == 0 ? Read(Absent) : Delete());
    }

    public async Task<Exchange> OverwriteAsync(TestNode node)
    {
        var value = NewValue();
        return Wrote(await Exchange.PutAsync(node, $"{table}/{Name}", new { value }, Patience, null), $"put {value}", Put(value));
    }

    public override async Task<Exchange> ReadAsync(TestNode node)
    {
        var read = await Exchange.ReadAsync(node, $"{table}/{Name}", Patience, isCurrent);
        var value = read.IsDone ? read.Json.GetProperty("value").GetString() : read.Status == 404 ? Absent : null;
        if (read.IsDone) _lastRead = Tuple.Create(value!, read.Tag!);
        return Saw(read, () => value);
    }
}

/// <summary>Two records that transactions write together. A read that finds them unequal has a value that nobody wrote.</summary>
internal sealed class TwoRecords(string table, string key) : Subject<string>(key, Absent)
{
    private string[] Ids => [$"{Name}-left", $"{Name}-right"];

    public override async Task<Exchange> WriteAsync(TestNode node, Random random)
    {
        var (value, operation) = (NewValue(), ((string[])["insert", "update", "delete"])[random.Next(3)]);
        var steps = Ids.Select(id => operation == "delete"
            ? (object)new { operation, table, ids = new[] { id } }
            : new { operation, table, records = new[] { new { id, value } } });
        var written = await Exchange.OperationAsync(node, new { operation = "transaction", operations = steps }, Patience);
        return operation switch
        {
            "insert" => Wrote(written, $"insert {value}", Swap(Absent, value), (409, Differs(Absent))),
            "update" => Wrote(written, $"update to {value}", state => state == Absent ? null : value, (409, Read(Absent))),
            _ => Wrote(written, "delete", Delete(), (409, Read(Absent))),
        };
    }

    public override async Task<Exchange> ReadAsync(TestNode node)
    {
        var sql = $"SELECT `value` FROM data.`{table}` WHERE id IN ('{Ids[0]}', '{Ids[1]}')";
        var read = await Exchange.OperationAsync(node, new { operation = "sql", sql, consistency = "cluster" }, Patience);
        return Saw(read, () => !read.IsDone ? null : read.Json.EnumerateArray().Select(row => row.GetProperty("value").GetString()).ToList() switch
        {
            [] => Absent,
            [var left, var right] when left == right => left,
            _ => null,
        });
    }
}

/// <summary>One value of a unique attribute, which records with ever new keys claim. The state is the key of the record that has it.</summary>
internal sealed class UniqueValue(string table, string email) : Subject<string>(email, Absent)
{
    private volatile string? _lastOwner;

    public override async Task<Exchange> WriteAsync(TestNode node, Random random)
    {
        if (random.Next(2) == 0 && _lastOwner is { } owner)
        {
            var deleted = await Exchange.OperationAsync(node, new { operation = "delete", table, ids = new[] { owner } }, Patience);
            var wasSkipped = deleted.IsDone && deleted.Json.GetProperty("deleted_hashes").GetArrayLength() == 0;
            return Wrote(deleted, $"delete {owner}", wasSkipped ? Differs(owner) : Swap(owner, Absent));
        }

        var id = NewValue();
        var claimed = await Exchange.OperationAsync(node, new { operation = "insert", table, records = new[] { new { id, email = Name } } }, Patience);
        if (claimed.IsDone) _lastOwner = id;
        return Wrote(claimed, $"claim for {id}", Swap(Absent, id), (409, Differs(Absent)));
    }

    public override async Task<Exchange> ReadAsync(TestNode node)
    {
        var read = await Exchange.ReadAsync(node, $"{table}/?email={Name}", Patience);
        var owners = read.IsDone ? string.Join(" and ", read.Json.EnumerateArray().Select(record => record.GetProperty("id"))) : null;
        if (owners is { Length: > 0 }) _lastOwner = owners;
        return Saw(read, () => owners);
    }
}

/// <summary>A named lock. Whoever comes next renews or releases it with the token of its last grant, or tries to get it.</summary>
internal sealed class NamedLock(string name) : Subject<Lease>(name, Lease.Free)
{
    private const int Ttl = 4000;

    /// <summary>The nodes measure the time of a lock with another clock, which may be coarser.</summary>
    private const int SureMs = Ttl - 50;

    private volatile string? _lastToken;

    public override async Task<Exchange> WriteAsync(TestNode node, Random random)
    {
        if (random.Next(2) == 0 || _lastToken is not { } token) return await ReadAsync(node);
        var renews = random.Next(3) == 0;
        var answer = await Exchange.OperationAsync(
            node, renews ? new { operation = "renew_lock", name = Name, token, ttl = Ttl } : new { operation = "release_lock", name = Name, token }, Patience);
        var effect = renews ? Lease.Renewed(token, answer.Start + SureMs) : Lease.Released(token);
        return Wrote(answer, $"{(renews ? "renew" : "release")} {token}", effect, (409, Lease.Lost(token, answer.End)));
    }

    /// <summary>The only way to see a lock for certain is to try for it.</summary>
    public override async Task<Exchange> ReadAsync(TestNode node)
    {
        var answer = await Exchange.OperationAsync(node, new { operation = "acquire_lock", name = Name, ttl = Ttl }, Patience);
        var token = answer.IsDone ? _lastToken = answer.Json.GetProperty("token").GetString()! : "somebody";
        long? fence = answer.IsDone ? answer.Json.GetProperty("fence").GetInt64() : null;
        return Wrote(answer, "acquire", Lease.Granted(token, fence, answer.Start + SureMs, answer.IsOpen ? double.MaxValue : answer.End), (409, Lease.Held()));
    }
}
