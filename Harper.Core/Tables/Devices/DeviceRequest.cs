using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Devices;

/// <summary>One change of one record, as a device has queued it. Members that it lacks are undefined.</summary>
/// <param name="Table">The path under which the table is exported.</param>
/// <param name="Seen">An object with the attributes as the device showed them, if it had the record.</param>
/// <param name="Files">An object that gives attributes a <c>name</c>, a <c>type</c> and their content as <c>base64</c>.</param>
internal sealed record DeviceChange(string Table, WriteMode Mode, JsonElement Key, JsonElement Value, JsonElement Seen, JsonElement Files)
{
    /// <summary>An object with the SHA-256 of each file that the device itself had put where this change overwrites it.</summary>
    public JsonElement SeenFiles { get; init; }
}

/// <summary>What a device sends (ADR 37).</summary>
/// <param name="User">The one to whom its store belongs; null: no node has named one yet.</param>
internal abstract record DeviceRequest(string? User)
{
    public const int MostTables = 1000, MostWrites = 1000, LongestName = 300;

    /// <exception cref="OperationError">400: the body is neither a greeting nor a round.</exception>
    public static DeviceRequest Parse(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var body = JsonElement.Parse(JsonBody.Check(bytes).Span, new JsonDocumentOptions { MaxDepth = OperationEnvelope.MaxDepth });
            var user = Member(body, "user") is { ValueKind: not JsonValueKind.Undefined } named ? named.GetString() : null;
            if (body.TryGetProperty("tables", out var tables)) return new Greeting(user, ListOf(tables, MostTables, NameOf));
            var beginning = new RoundState(body.GetProperty("round").GetInt64(), Name("tag"), Turn: 0, Name("node"));
            if (beginning.Round is < 0 or > int.MaxValue) throw Malformed();
            return new Round(user, Name("device"), new DatabaseName(Name("database")), beginning)
            {
                After = [.. body.GetProperty("after").EnumerateObject().Select(seen => new Stamp(seen.Value.GetDouble(), new NodeName(seen.Name)))],
                Writes = ListOf(body.GetProperty("writes"), MostWrites, write => ListOf(write, int.MaxValue, ChangeOf)),
            };

            string Name(string member) => NameOf(body.GetProperty(member));
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw Malformed();
        }
    }

    private static DeviceChange ChangeOf(JsonElement change)
    {
        var mode = change.GetProperty("kind").GetString() switch
        {
            "insert" => WriteMode.Insert,
            "put" => WriteMode.Put,
            "patch" => WriteMode.Update,
            "delete" => WriteMode.Delete,
            _ => throw Malformed(),
        };
        return new(
            NameOf(change.GetProperty("table")), mode, change.GetProperty("key"), Member(change, "value"), Member(change, "seen"), Member(change, "files"))
        {
            SeenFiles = Member(change, "seenFiles"),
        };
    }

    private static JsonElement Member(JsonElement of, string name) => of.TryGetProperty(name, out var member) ? member : default;

    private static string NameOf(JsonElement text) => text.GetString() is { Length: <= LongestName } name ? name : throw Malformed();

    private static T[] ListOf<T>(JsonElement list, int most, Func<JsonElement, T> read) =>
        list.GetArrayLength() <= most ? [.. list.EnumerateArray().Select(read)] : throw Malformed();

    private static OperationError Malformed() => OperationError.Bad(
        $"The body must list up to {MostTables} 'tables', or have 'device', 'database', 'node', 'round', 'tag', 'after' and up to {MostWrites} 'writes'");

    /// <summary>Asks for the node's name, and for what a device must know of these tables. It changes nothing.</summary>
    public sealed record Greeting(string? User, string[] Tables) : DeviceRequest(User);

    /// <summary>The first waiting writes of a device, which it has bound to one node. It sends them until it has an answer.</summary>
    public sealed record Round(string? User, string Device, DatabaseName Database, RoundState Beginning) : DeviceRequest(User)
    {
        /// <summary>For each origin the newest change that the device had seen or written when it made these writes.</summary>
        public required Stamp[] After { get; init; }

        /// <summary>Each takes effect whole or not at all.</summary>
        public required DeviceChange[][] Writes { get; init; }

        /// <summary>Whether the device has seen a change that would win over a write of this version. No node takes one from further ahead.</summary>
        public bool FollowsLaterThan(double version, double mostAheadMs) =>
            Array.Exists(After, seen => seen.Version > version && seen.Version <= version + mostAheadMs);
    }
}
