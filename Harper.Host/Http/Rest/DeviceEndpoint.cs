using System.Text.Json;
using Harper.Actors.Callers;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Devices;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Core.Devices;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Host.Http.Rest;

/// <summary>Takes the greetings and rounds of devices on the data port (ADR 37).</summary>
/// <param name="mostFileBytes">The value of <c>http.maxFileSize</c>.</param>
internal sealed class DeviceEndpoint(
    RequestFront front, RoundHolders holders, NodeLife life, DataAccess data, ResourceDirectory resources, string spoolFolder, long mostFileBytes)
{
    public const string Path = "/.well-known/harper-device";

    private const string ContentType = "application/vnd.harper.device";

    /// <summary>What a round may have beside one file in base64.</summary>
    private const long MostRecordBytes = 16 << 20;

    /// <summary>A resource may have any path, so the request also has a content type of its own.</summary>
    public static bool IsAsked(HttpRequest request, ReadOnlySpan<char> path) =>
        path.SequenceEqual(Path) && request.Method == "POST" && request.ContentType?.Split(';')[0] == ContentType;

    public async Task<ResourceAnswer> AnswerAsync(HttpContext context)
    {
        var (caller, aborted) = (await front.CallerAsync(context).ConfigureAwait(false), context.RequestAborted);

        // A node that is still copying would refuse writes for tables and records that are on their way.
        if (life.Facts.State != NodeState.Serving) throw RoundHolders.Later($"{holders.Self} is {life.Facts.StateName}");
        var most = Math.Min(RequestBody.MaxBytes, MostRecordBytes + (Math.Min(mostFileBytes, RequestBody.MaxBytes) / 3 * 4));
        DeviceRequest request;
        using (var body = await RequestBody.ReadAsync(context.Request, most, spoolFolder, aborted).ConfigureAwait(false))
            request = DeviceRequest.Parse(body.Bytes);
        if (request.User is { } owner && owner != caller.User)
            throw new OperationError(401, "The store of this device belongs to another user: sign in as that one");
        if (request is DeviceRequest.Greeting greeting)
        {
            // The tables of a closed database have no paths. A device that heard so would take back all its writes to them.
            if (data.Databases.MayLackTables() && !Array.TrueForAll(greeting.Tables, resources.All.ContainsKey))
                throw RoundHolders.Later($"{holders.Self} cannot use one of its databases now");
            var doubts = await holders.DoubtsAsync(greeting.Tables, aborted).ConfigureAwait(false);
            return ResourceAnswer.Json(json => Greet(caller, greeting, doubts, json));
        }

        var round = (DeviceRequest.Round)request;
        await front.EnterSessionAsync(context, new SessionScope(caller.Sight.Sees(round.Database) ? round.Database : null)).ConfigureAwait(false);
        return ResourceAnswer.Json((await new DeviceRounds(holders, data, WritesOf).RunAsync(caller, round, aborted).ConfigureAwait(false)).Write);
    }

    private DeviceWrites WritesOf(DataSession session) => new(session, resources, mostFileBytes) { TypeOf = MultipartRecord.TypeOf };

    private void Greet(Caller caller, DeviceRequest.Greeting greeting, Dictionary<string, OperationError> doubts, Utf8JsonWriter json)
    {
        using var session = data.Open(caller);
        var writes = WritesOf(session);
        json.WriteStartObject();
        json.WriteString("user", caller.User);
        json.WriteStartObject("tables");
        foreach (var path in greeting.Tables.Distinct()) writes.Describe(path, holders.Self, doubts.GetValueOrDefault(path), json);
        json.WriteEndObject();
        json.WriteEndObject();
    }
}
