using System.Runtime.CompilerServices;
using Harper.Actors.Data;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Transactions;
using Harper.Core.Vectors;

namespace Harper.Actors.Resources;

/// <summary>An exported table under the HTTP methods: its records, single attributes of a record, and the results of queries.</summary>
/// <param name="table">The definition when the directory was built. Requests use the current one.</param>
public sealed class TableResource(DatabaseName database, TableDefinition table) : IResource
{
    public string Path { get; } = table.ExportPath ?? table.Name.Value;

    public DatabaseName Database { get; } = database;

    public TableDefinition Table { get; } = table;

    (DatabaseName Database, TableName Table)? IResource.ShownTable => (Database, Table.Name);

    bool IResource.WritesAsTable => true;

    public ValueTask<ResourceAnswer> RunAsync(ResourceRequest request, CancellationToken cancellation)
    {
        var files = TableFiles.Of(request, this);
        if (files is { IsLinked: true }) return files.FollowLinkAsync(cancellation);
        DemandLogIn(request, onlyReads: request.Method is "GET" or "QUERY");
        if (request.Target.Query == TableMessages.Query && request.Method != TableMessages.Method)
            throw OperationError.Bad($"Only a POST or a WebSocket can publish: use POST, or leave out ?{TableMessages.Query}");
        return request.Method switch
        {
            "GET" when files is not null => files.GetAsync(GetAsync, cancellation),
            "GET" => GetAsync(request, cancellation),
            "PUT" when files is { IsUpload: true } => files.UploadAsync(cancellation),
            "PUT" => WriteAsync(request, WriteMode.Put, cancellation),
            "PATCH" => WriteAsync(request, WriteMode.Upsert, cancellation),
            "POST" => CreateAsync(request, cancellation),
            "QUERY" => QueryAsync(request, cancellation),
            "DELETE" => DeleteAsync(request, cancellation),
            TableMessages.Method => TableMessages.PublishAsync(request, request.Data.Table(Database, Table.Name, Grants.Update), cancellation),
            _ => throw NotImplemented(request.Method),
        };
    }

    public IAsyncEnumerable<ResourceEvent> SubscribeAsync(ResourceRequest request, string? after, CancellationToken cancellation)
    {
        DemandLogIn(request, onlyReads: request.Target.Query != TableMessages.Query);
        if (request.Target.IsDescription) throw OperationError.Bad($"Subscribe to /{Path}/ for the records of the table, or to /{Path}/KEY for one");
        var publishes = request.Target.Query == TableMessages.Query;
        var table = request.Data.Table(Database, Table.Name, publishes ? Grants.Read | Grants.Update : Grants.Read);
        var asked = publishes ? request with { Target = request.Target with { Query = "" } } : request;
        if (request.Header("Content-Type")?.Split(';')[0] == LiveQuery.ContentType)
            LiveQuery.CheckSort(asked.Target.Query, table.Definition, name => table.Permission.MayRead(name, false));
        var events = NamedRecord.HasFormEnding(asked.Target, table) ? EventsBeforeEndingAsync(asked, table, after, cancellation)
            : new TableEvents(asked, table, after).ReadAsync(cancellation);
        return publishes ? TableMessages.WhilePublishingAsync(request, table, events, cancellation) : events;
    }

    private static async IAsyncEnumerable<ResourceEvent> EventsBeforeEndingAsync(
        ResourceRequest request, TableAccess table, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var shown = PathKey.Parse((await NamedRecord.ToReadAsync(request, table, cancellation).ConfigureAwait(false)).Id, table.Definition);

        // A record may yet be made under the whole key, and a read would show that one.
        var whole = PathKey.TryParse(request.Target.Id!, table.Definition);
        var query = new SubscribedQuery(request.Data, table, UrlQueryParser.Parse(request.Target.Query), shown, prefix: null) { Rather = whole };
        await foreach (var happened in new TableEvents(query, after).ReadAsync(cancellation).ConfigureAwait(false)) yield return happened;
    }

    /// <summary>A caller who has not signed in may only read a table with public rows.</summary>
    private void DemandLogIn(ResourceRequest request, bool onlyReads)
    {
        if (request.Data.Caller is { IsNobody: true } caller && !(onlyReads && caller.On(Database, Table.Name).Granted.HasFlag(Grants.Read)))
            throw new OperationError(401, "Must login");
    }

    private ValueTask<ResourceAnswer> GetAsync(ResourceRequest request, CancellationToken cancellation)
    {
        if (request.Target.IsDescription && request.Target.Query.Length == 0) return ValueTask.FromResult(Describe(request.Data));
        var access = request.Data.Table(Database, Table.Name, Grants.Read);
        return request.Target.IsDescription || request.Target.IsCollection
            ? TableReading.CollectionAsync(request, access, UrlQueryParser.Parse(request.Target.Query), cancellation)
            : TableReading.RecordAsync(request, access, cancellation);
    }

    /// <summary>A search with its conditions in the body.</summary>
    private async ValueTask<ResourceAnswer> QueryAsync(ResourceRequest request, CancellationToken cancellation)
    {
        if (!request.Target.IsDescription && !request.Target.IsCollection) throw OperationError.Bad($"QUERY searches the table: send it to /{Path}/");
        var access = request.Data.Table(Database, Table.Name, Grants.Read);
        if (FilteredBy(request, access).FirstOrDefault() is { } filtered)
            throw OperationError.Bad($"QUERY would ignore the condition on {filtered} in its URL: put it into the body");
        var body = await request.Body.ReadJsonAsync(cancellation).ConfigureAwait(false);
        using var query = System.Text.Json.JsonDocument.Parse(body);
        return await TableReading.CollectionAsync(request, access, JsonQueryReader.Read(query.RootElement.Clone()), cancellation).ConfigureAwait(false);
    }

    /// <summary>Puts or patches one record. A role that may update but not insert is refused if the record does not exist.</summary>
    private async ValueTask<ResourceAnswer> WriteAsync(ResourceRequest request, WriteMode mode, CancellationToken cancellation)
    {
        if (request.Target.IsDescription || request.Target.IsCollection)
            throw new OperationError(400, $"{request.Method} writes one record: name its key, as in /{Path}/KEY");
        var access = request.Data.Table(Database, Table.Name, Grants.Update);
        if (request.Target.Query.Length > 0 && IgnoredByWrite(request, access) is { } filtered)
            throw OperationError.Bad($"{request.Method} would ignore the condition on {filtered}: read the record, and write it with If-Match");
        var body = await request.Body.ReadRecordAsync(access.Definition, cancellation).ConfigureAwait(false);
        var key = await NamedRecord.ToWriteAsync(request, access, body, cancellation).ConfigureAwait(false);
        var condition = DatedRecord.ConditionOf(request.Conditions, access, key);
        if (!access.Permission.Granted.HasFlag(Grants.Insert)) condition = condition is null ? WriteCondition.Known : condition with { MayCreate = false };
        request.Data.Write(access, mode, key, body, condition, request.Body.IsTextOnly);
        await request.Body.StoreFilesAsync(access, cancellation).ConfigureAwait(false);
        return ResourceAnswer.Done;
    }

    private async ValueTask<ResourceAnswer> CreateAsync(ResourceRequest request, CancellationToken cancellation)
    {
        if (request.Target.Rest is not "") throw NotImplemented(request.Method);
        if (request.RefusalOfValues is { } refusal) throw refusal;
        var access = request.Data.Table(Database, Table.Name, Grants.Insert);
        CheckCollection(request);
        var body = await request.Body.ReadRecordAsync(access.Definition, cancellation).ConfigureAwait(false);
        request.Data.ReadsKeysAfterCommit = true;
        request.Data.WritesTo(access).Keys = request.Keys;
        request.Data.Write(access, WriteMode.Insert, null, body, WriteCondition.New, request.Body.IsTextOnly);
        await request.Body.StoreFilesAsync(access, cancellation).ConfigureAwait(false);
        // The commit comes before the answer is made, because it may replace a generated key.
        var outcomes = await request.Data.CommitAsync(ConfirmationWish.ParseHeader(request.Header("X-Replicate-To")), cancellation).ConfigureAwait(false);
        var key = outcomes[Database].Writes[^1].Key;
        return ResourceAnswer.Json(json => KeyCodec.WriteJson(key.Span, json), 201) with { Headers = [("Location", Locate(key))] };
    }

    private async ValueTask<ResourceAnswer> DeleteAsync(ResourceRequest request, CancellationToken cancellation)
    {
        if (request.Target.IsDescription) throw new OperationError(400, $"DELETE /{Path}/ deletes all records, and DELETE /{Path}/KEY one; the table itself is dropped with the operation drop_table");
        var access = request.Data.Table(Database, Table.Name, Grants.Delete);
        CheckCollection(request);
        if (!request.Target.IsCollection && NamesIn(request.Target.Query)
                .FirstOrDefault(name => name != access.Definition.PrimaryKey && (!access.MayRead(name) || IsAttribute(name, access))) is { } filtered)
            throw OperationError.Bad($"DELETE of one record would ignore the condition on {filtered}: send it to /{Path}/?{access.Definition.PrimaryKey}=KEY&…");
        if (request.Target.IsCollection) await TableReading.DeleteAsync(request, access, cancellation).ConfigureAwait(false);
        else
        {
            var key = await NamedRecord.ToDeleteAsync(request, access, cancellation).ConfigureAwait(false);
            request.Data.Delete(access, key, DatedRecord.ConditionOf(request.Conditions, access, key));
        }

        return ResourceAnswer.Json(json => json.WriteBooleanValue(true));
    }

    /// <summary>The readable attributes that the URL compares. Other parameters, such as those that get past a cache, are no conditions.</summary>
    private static IEnumerable<string> FilteredBy(ResourceRequest request, TableAccess access) =>
        NamesIn(request.Target.Query).Where(name => access.MayRead(name) && IsAttribute(name, access));

    private static string? IgnoredByWrite(ResourceRequest request, TableAccess access) =>
        FilteredBy(request, access).FirstOrDefault(name => name != access.Definition.PrimaryKey);

    private static bool IsAttribute(string name, TableAccess access) =>
        access.Definition.Find(name) is not null || access.Definition.Derived.Find(name) is not null
        || FullTextFields.Find(access.Definition, name) is not null;

    private static IEnumerable<string> NamesIn(string query)
    {
        try
        {
            return ConditionParser.Attributes(UrlQueryParser.Parse(query).Condition);
        }
        catch (OperationError)
        {
            return [];
        }
    }

    private ResourceAnswer Describe(DataSession data)
    {
        var access = data.Table(Database, Table.Name, Grants.Read);
        var definition = access.Definition;
        return ResourceAnswer.Json(json =>
        {
            json.WriteStartObject();
            json.WriteString("records", "./");
            json.WriteString("name", Path);
            json.WriteString("database", Database.Value);
            json.WriteStartArray("attributes");
            foreach (var attribute in definition.Attributes.Where(attribute => access.MayRead(attribute.Name)))
            {
                json.WriteStartObject();
                json.WriteString("name", attribute.Name);
                json.WriteString("attribute", attribute.Name);
                if (attribute.Type is { } type) json.WriteString("type", type);
                if (attribute.Elements is { } elements) json.WriteString("elements", elements);
                if (attribute.IsPrimaryKey) json.WriteBoolean("isPrimaryKey", true);
                VectorDeclarations.Describe(definition, attribute, json);
                json.WriteEndObject();
            }
            foreach (var attribute in definition.Derived.Items.Where(attribute => access.MayRead(attribute.Name)))
            {
                json.WriteStartObject();
                json.WriteString("name", attribute.Name);
                json.WriteString("attribute", attribute.Name);
                json.WriteString("type", attribute.IsList ? $"[{attribute.Type}]" : attribute.Type);
                json.WriteBoolean(attribute.Relationship is null ? "computed" : "relationship", true);
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteEndObject();
        });
    }

    /// <summary>Conditions refer to what the URL names (RFC 9110, 13.1). A collection always exists, and has no tag.</summary>
    private void CheckCollection(ResourceRequest request)
    {
        if (request.Target.IsCollection && request.Conditions.OfRead(null, null) != ConditionOutcome.GoOn)
            throw new OperationError(412, $"The collection exists and has no tag, so the conditions of the request do not hold: send them to /{Path}/KEY");
    }

    /// <summary>The key as a URL relative to the collection.</summary>
    private static string Locate(RecordKey key)
    {
        using var stream = new MemoryStream();
        using (var json = new System.Text.Json.Utf8JsonWriter(stream)) KeyCodec.WriteJson(key.Span, json);
        using var value = System.Text.Json.JsonDocument.Parse(stream.ToArray());
        return Uri.EscapeDataString(value.RootElement.ToString());
    }

    private OperationError NotImplemented(string method) =>
        new(405, $"The {Path} does not have a {method.ToLowerInvariant()} method implemented to handle HTTP method {method}") { Kind = "ClientError" };
}
