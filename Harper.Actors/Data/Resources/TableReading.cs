using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Core;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Queries;
using Harper.Core.Rest;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Actors.Resources;

/// <summary>Reads and bulk deletes of an exported table.</summary>
internal static class TableReading
{
    private const int DeletedAtOnce = 10_000;

    public static async ValueTask<ResourceAnswer> RecordAsync(ResourceRequest request, TableAccess access, CancellationToken cancellation)
    {
        var name = await NamedRecord.ToReadAsync(request, access, cancellation).ConfigureAwait(false);
        var select = EnumerableAttributes.AddTo(request.Target.Query.Length == 0 ? null : UrlQueryParser.Parse(request.Target.Query).Select, access.Definition);
        if (await request.Data.FindAsync(access, PathKey.Parse(name.Id, access.Definition), cancellation).ConfigureAwait(false) is not { } found)
            return ResourceAnswer.Missing;
        var record = request.Data.TextsOf(access)?.WithTexts(found) ?? found;
        // The tag is that of the record as it is stored, because the writer compares it with that.
        var answer = new ResourceAnswer(200)
        {
            Tag = RecordTag.Of(found.Record, access.Readable),
            Modified = access.Database.Engine.DateOf(access.Definition, found),
            DateMayHideChange = DatedRecord.MayHideChange(request.Conditions, access, found.Key, record.Version),
            ContentType = name.ContentType,
            IsOfOneRecord = true,
        };
        if (name is { Property: null, ContentType: null } && select is null && TableMessages.BytesOf(request, access, record, answer) is { } bytes) return bytes;
        if (name.Property is not null) select = new Selection([new SelectedAttribute(name.Property)]);
        var writer = new SelectionWriter(select, access.DatabaseName, access.Definition, access.Readable, request.Data);
        await RelatedRecords.Of(request.Data, access, null, writer).PrepareAsync(record, null, cancellation).ConfigureAwait(false);
        if (name.Property is { } property)
        {
            // The status depends on whether the record has a value, so this is found out before anything is written.
            using var nowhere = new Utf8JsonWriter(Stream.Null);
            return SelectionWriter.TryWriteOne(record, property, access.DatabaseName, access.Definition, request.Data, nowhere)
                ? With(answer, json => SelectionWriter.TryWriteOne(record, property, access.DatabaseName, access.Definition, request.Data, json), IsDerived(access, property))
                : ResourceAnswer.Missing;
        }
        var showsDerived = select?.Attributes.Any(selected => selected.IsShownIn(record.Record) && IsDerived(access, selected.Name)) == true;
        return With(select is null ? answer : answer with { Columns = ColumnsOf(select) }, json => writer.Write(record, json), showsDerived);
    }

    public static async ValueTask<ResourceAnswer> CollectionAsync(
        ResourceRequest request, TableAccess access, RecordQuery query, CancellationToken cancellation)
    {
        var search = Below(request.Target.Id, access, new QueryBinding(access.DatabaseName, access.Definition, request.Data).Bind(query));
        var writer = new SelectionWriter(query.Select, access.DatabaseName, access.Definition, access.Readable, request.Data);
        search = search with { Needs = StoredNames(query.Select, access) };
        if (search.Explain) return ResourceAnswer.Streamed(new ExplainedRead(request.Data, access, search).WriteAsync);
        var headers = TotalCount.IsAsked(request) ? await TotalCount.HeadersAsync(request.Data, access, search, cancellation).ConfigureAwait(false) : [];
        return ResourceAnswer.Streamed(async (json, stopped) =>
        {
            using var records = request.Data.Search(access, search, writer, stopped);
            var texts = request.Data.TextsOf(access);
            json.WriteStartArray();
            while (await records.MoveNextAsync().ConfigureAwait(false))
            {
                writer.Write(texts?.WithTexts(records.Current) ?? records.Current, json);
                await RecordOutput.FlushIfFullAsync(json, stopped).ConfigureAwait(false);
            }
            json.WriteEndArray();
        }) with { Headers = headers, Columns = ColumnsOf(query.Select) };
    }

    /// <summary>The selected attributes, if all of them are stored ones; null: whole records are needed.</summary>
    private static string[]? StoredNames(Selection? select, TableAccess access) =>
        select is not null && select.Attributes.All(selected => access.Definition.Find(selected.Name) is not null && !IsDerived(access, selected.Name))
            ? [.. select.Attributes.Select(selected => selected.Name)] : null;

    private static bool SaysSomething(ReadOnlySpan<byte> body) =>
        body.Trim(" \t\r\n"u8) is { IsEmpty: false } text && !text.SequenceEqual("{}"u8) && !text.SequenceEqual("null"u8);

    private static string[]? ColumnsOf(Selection? select) => select is { Form: SelectionForm.Object } && select.Attributes.All(selected => selected.Name != "*")
        ? [.. select.Attributes.Select(selected => selected.Name)]
        : null;

    /// <summary>Deletes the records that a query finds, in one transaction for every <see cref="DeletedAtOnce"/> of them.</summary>
    public static async Task DeleteAsync(ResourceRequest request, TableAccess access, CancellationToken cancellation)
    {
        var query = UrlQueryParser.Parse(request.Target.Query);
        if (query.Condition is null && SaysSomething((await request.Body.ReadAsync(cancellation).ConfigureAwait(false)).Span))
            throw OperationError.Bad("DELETE would ignore its body and delete all records: put the conditions into the URL, or send no body");
        await request.Data.CatchUpAsync(access, cancellation).ConfigureAwait(false);
        // A commit closes the views of its session, so the search reads through a session of its own.
        using var reading = request.Data.Beside();
        var search = Below(request.Target.Id, access, new QueryBinding(access.DatabaseName, access.Definition, reading).Bind(query));
        using var records = reading.Search(access, search, cancellation);
        var committed = 0L;
        try
        {
            for (var count = 1L; await records.MoveNextAsync().ConfigureAwait(false); count++)
            {
                var key = new RecordKey(records.Current.Key.Bytes.ToArray());
                var condition = query.Condition is null ? null : await AgreedDeletes.ConditionAsync(reading, access, key, cancellation).ConfigureAwait(false);
                request.Data.Delete(access, key, condition);
                if (!Threshold.DeletedAtOnce.IsReached(count - committed, DeletedAtOnce)) continue;
                await request.Data.CommitAsync(default, cancellation).ConfigureAwait(false);
                committed = count;
                reading.RenewDeadline();
            }
        }
        catch (OperationError error) when (committed > 0)
        {
            throw new OperationError(error.Status, $"{committed} records are deleted; send the request again for the others. {error.Message}");
        }
    }

    /// <summary>A URL with a part of a key and a slash at its end means all records whose keys begin with that part.</summary>
    public static SearchQuery Below(string? prefix, TableAccess access, SearchQuery search)
    {
        if (prefix is null) return search;
        var begins = new SearchCondition.Comparison([access.Definition.PrimaryKey], Comparator.StartsWith, SearchOperand.Of(prefix));
        return search with { Condition = search.Condition is { } other ? new SearchCondition.And([begins, other]) : begins };
    }

    private static bool IsDerived(TableAccess access, string attribute) => attribute == "$updatedtime" || access.Definition.Derived.Find(attribute) is not null;

    /// <param name="isDerived">The value can change while the record stays the same. Its tag then also names the value, and the record's date says nothing.</param>
    private static ResourceAnswer With(ResourceAnswer answer, Action<Utf8JsonWriter> value, bool isDerived)
    {
        if (!isDerived) return answer with { Value = value };
        var written = new ArrayBufferWriter<byte>(1024);
        using (var json = new Utf8JsonWriter(written)) value(json);
        var digest = Base64Url.EncodeToString(SHA256.HashData(written.WrittenSpan).AsSpan(0, 12));
        return answer with { Value = value, Tag = $"{answer.Tag}{RequestConditions.FormMark}{digest}", Modified = null };
    }
}
