using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Queries;

namespace Harper.Actors.Operations.Data;

/// <summary><c>read_messages</c>: the messages of a table after a place, as one answer or as events. <c>publish</c> is among the data operations.</summary>
internal sealed class MessageOperations(DataAccess data) : IOperationFamily
{
    private const int UsualLimit = 1000;

    /// <summary>One answer reads at most so much of the log, because it holds what it has found.</summary>
    private const int MaxBytes = 8 << 20;

    public IEnumerable<OperationEntry> Entries =>
        [OperationEntry.OfRole("read_messages", call => Parse(call.Fields), asked => AccessDemand.Of(asked.Database, asked.Table, Grants.Read), RunAsync)];

    private static Arguments Parse(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        var asked = new Arguments(
            new DatabaseName(check.Database()), new TableName(check.RequiredName("table")), Optional("prefix"), Optional("after"),
            check.Count("previous_count", 0) ?? 0, check.Count("limit", 0) ?? UsualLimit);
        if (asked.Prefix is not null && fields.IsGiven("id")) check.Problem("Give either 'id' or 'prefix'");
        if (asked is { After: not null, PreviousCount: > 0 }) check.Problem("Give either 'after' or 'previous_count'");
        check.Throw();
        return asked;

        string? Optional(string name) => fields.IsGiven(name) ? check.Required(name) : null;
    }

    private static LogPlace PlaceOf(string text) =>
        LogPlace.Parse(text) ?? throw OperationError.Bad("The place is none that a node has given: read the messages without it");

    private async ValueTask<OperationAnswer> RunAsync(Arguments asked, OperationCall call, CancellationToken cancellation)
    {
        using var session = data.Open(call.Caller);
        var table = session.Table(asked.Database, asked.Table, Grants.Read);
        var query = new SubscribedQuery(session, table, RecordQuery.Everything, PublishedList.KeyOf(call.Fields, table.Definition), asked.Prefix);
        string? warning = null;
        query.Warn = text => warning = text;
        await table.Database.WaitForShownAsync(cancellation).ConfigureAwait(false);
        var start = asked.After is { } after
            ? PlaceOf(after)
            : await EarlierEvents.PlaceAsync(query, asked.PreviousCount, withChanges: false, cancellation).ConfigureAwait(false);
        return OperationAnswer.Streamed((json, stopped) => WriteAsync(new MessageFeed(query, start), asked.Limit, warning, json, stopped)) with
        {
            Events = (last, ended) => data.Subscribers.RunAsync(
                call.Caller, query.ToString(),
                subscriber => new MessageFeed(query, last is null ? start : PlaceOf(last)).FollowAsync(subscriber, last is null ? warning : null), ended),
        };
    }

    private static async ValueTask WriteAsync(MessageFeed feed, int limit, string? warning, Utf8JsonWriter json, CancellationToken cancellation)
    {
        var found = new List<Action<Utf8JsonWriter>>();
        while (found.Count < limit && !feed.IsDrained && feed.Bytes < MaxBytes)
        {
            await foreach (var write in feed.ReadAsync(double.PositiveInfinity, null, cancellation).ConfigureAwait(false))
            {
                found.Add(write);
                if (found.Count == limit) break;
            }
        }

        json.WriteStartObject();
        json.WriteStartArray("messages");
        foreach (var write in found)
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteString("place", feed.Place.ToString());
        json.WriteBoolean("more", !feed.IsDrained);
        if (warning is not null) json.WriteString("warning", warning);
        json.WriteEndObject();
    }

    private sealed record Arguments(DatabaseName Database, TableName Table, string? Prefix, string? After, int PreviousCount, int Limit);
}
