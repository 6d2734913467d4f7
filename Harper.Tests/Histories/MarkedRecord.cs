using System.Collections.Immutable;
using System.Text.Json;

namespace Harper.Tests.Histories;

/// <summary>
/// A record that one client writes. Each write sets an attribute of its own, so that none hides another, and each text that belongs to a strict place has
/// that place's mark.
/// </summary>
/// <param name="table">The records of <c>spread</c> and <c>grouped</c> may lie anywhere. <c>keyed</c> and <c>placed</c> are strict.</param>
internal sealed class MarkedRecord(string table, string name, int firstPlace, MarkedRecord.Fate fate)
{
    public static readonly string[] Regions = ["north", "south"];

    private volatile ImmutableList<(Exchange Exchange, bool IsDone)> _writes = [];
    private volatile int _settled;

    public enum Fate { Changed, Moved, Deleted }

    public string Table => table;

    public string Id => IsMarked ? $"{Regions[firstPlace]}-{name}-{MarkOf(firstPlace)}" : name;

    public bool IsFinished => _writes is [{ IsDone: false }] || _writes.Count >= (fate == Fate.Deleted ? 2 : 4);

    /// <summary>Every answer must have the record from now on.</summary>
    public bool IsSettled => _settled > 0 && _writes[0].IsDone && fate != Fate.Deleted;

    public int Writes => _writes.Count;

    /// <summary>How many of the writes every node has shown.</summary>
    public int Settled { get => _settled; set => _settled = value; }

    private bool IsStrict => table is "keyed" or "placed";

    private bool IsMarked => IsStrict && fate != Fate.Moved;

    public static string MarkOf(int place) => place == 0 ? "NQXZJVKW" : "SPYFGBHM";

    public async Task<Exchange> WriteAsync(Support.TestNode node, int confirmations, TimeSpan patience)
    {
        var step = _writes.Count;
        var place = fate == Fate.Moved ? (firstPlace + step / 2) % 2 : firstPlace;
        var record = new Dictionary<string, object> { ["id"] = Id, [$"a{step}"] = IsMarked ? $"{MarkOf(place)} {step}" : "any" };
        if (step == 0) record["kind"] = "marked";
        if (step == 0 || (fate == Fate.Moved && step == 2)) (record["region"], record["local"]) = (Regions[place], IsStrict ? MarkOf(place) : "any");
        var (operation, list) = step == 0 ? ("insert", "inserted_hashes") : fate == Fate.Deleted ? ("delete", "deleted_hashes") : ("update", "update_hashes");
        var body = new Dictionary<string, object> { ["operation"] = operation, ["table"] = table, ["replicatedConfirmation"] = confirmations };
        body[operation == "delete" ? "ids" : "records"] = new object[] { operation == "delete" ? Id : record };
        var exchange = await Exchange.OperationAsync(node, body, patience);
        _writes = _writes.Add((exchange, exchange.IsDone && exchange.Json.GetProperty(list).GetArrayLength() == 1));
        return exchange;
    }

    /// <summary>What is wrong with the record as it was read; null: nothing.</summary>
    /// <param name="sure">So many of the writes must show, as far as they were acknowledged.</param>
    public string? Violation(JsonElement? read, int sure)
    {
        var writes = _writes;
        for (var step = 0; step < writes.Count; step++)
        {
            var (exchange, isDone) = writes[step];
            var isDelete = step == 1 && fate == Fate.Deleted;
            var shows = isDelete ? read is null : read?.TryGetProperty($"a{step}", out var value) == true && value.ValueKind != JsonValueKind.Null;
            if (isDone && step < sure && !shows && (fate != Fate.Deleted || isDelete || IsSurelyKept(writes)))
                return $"{this}: write {step} is missing in {read}";
            if (!isDone && !MayHaveWritten(exchange) && shows && !isDelete) return $"{this}: write {step} was not taken, but shows in {read}";
        }

        return null;
    }

    public override string ToString() => $"{table}/{Id} ({fate}; {string.Join("; ", _writes.Select(write => $"{write.Exchange.Start:0} {write.Exchange}"))})";

    private static bool MayHaveWritten(Exchange exchange) =>
        exchange.Status is 0 or 500 or 504 || exchange.Body.Contains("may or may not", StringComparison.Ordinal);

    /// <summary>A delete may be under way.</summary>
    private static bool IsSurelyKept(ImmutableList<(Exchange Exchange, bool IsDone)> writes) => writes is [_, (var delete, false)] && !MayHaveWritten(delete);
}
