using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;
using Harper.Core.Verification;

namespace Harper.Actors.Operations.Verification;

/// <summary>A range of a table, bounded by keys in their stored form, and the rows that the caller has in it.</summary>
/// <param name="IsAsked">An operator asked for the comparison. Older nodes do not say.</param>
internal sealed record RangeArguments(DatabaseName Database, TableName Table, RecordKey? After, RecordKey? UpTo, ReadOnlyMemory<byte> Rows, bool IsAsked)
{
    public static RangeArguments Parse(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var database = check.Database();
        var table = check.RequiredName("table");
        check.Throw();
        return new RangeArguments(
            new DatabaseName(database), new TableName(table), Key(call, "after"), Key(call, "up_to"), Bytes(call, "rows") ?? default, !call.Fields.Has("asked") || call.Fields.Flag("asked"));
    }

    private static RecordKey? Key(OperationCall call, string name) => Bytes(call, name) is { } bytes ? new RecordKey(bytes) : null;

    internal static byte[]? Bytes(OperationCall call, string name)
    {
        if (call.Fields.Element(name) is not { } element) return null;
        return element.ValueKind == System.Text.Json.JsonValueKind.String && element.TryGetBytesFromBase64(out var bytes)
            ? bytes : throw OperationError.Bad($"'{name}' must be base64");
    }
}

/// <summary>A piece of a blob's content.</summary>
/// <param name="File">The SHA-256 of the whole content.</param>
/// <param name="Content">Null: the caller asks for the piece.</param>
internal sealed record BlobArguments(DatabaseName Database, string File, long Offset, bool IsLast, ReadOnlyMemory<byte>? Content)
{
    /// <summary>The most bytes to return.</summary>
    public int? Limit { get; init; }

    /// <summary>The caller asks which contents this node lacks, after this table ID and <see cref="File"/>.</summary>
    public int? MissingAfter { get; init; }

    public static BlobArguments Parse(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var database = check.Database();
        var file = check.RequiredName("file");
        check.Throw();
        if (!BlobValue.IsDigest(file)) throw OperationError.Bad("'file' must be a SHA-256 in hexadecimal");
        var offset = call.Fields.Element("offset") is { ValueKind: System.Text.Json.JsonValueKind.Number } number && number.TryGetInt64(out var at) && at >= 0 ? at : throw OperationError.Bad("'offset' must be a whole number");
        ReadOnlyMemory<byte>? content = null;
        if (RangeArguments.Bytes(call, "content") is { } bytes) content = bytes;
        return new BlobArguments(new DatabaseName(database), file, offset, call.Fields.Flag("last"), content)
        {
            Limit = Count(call, "limit"), MissingAfter = Count(call, "missing_after"),
        };
    }

    private static int? Count(OperationCall call, string name) => call.Fields.Element(name) switch
    {
        null => null,
        { ValueKind: System.Text.Json.JsonValueKind.Number } number when number.TryGetInt32(out var count) && count >= 0 => count,
        _ => throw OperationError.Bad($"'{name}' must be a whole number"),
    };
}

/// <summary>Operations that nodes call on each other while they compare tables (rule 28). They are not meant for people.</summary>
public sealed class ExchangeOperations(IDatabaseDirectory databases) : IOperationFamily
{
    /// <summary>The most bytes that the rows of one range may take.</summary>
    public const int MaxBytes = 32 << 20;

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("range_digest", OperationAccess.Node, RangeArguments.Parse, (arguments, call, _) => ValueTask.FromResult(Digest(arguments, call))),
        OperationEntry.Of("exchange_rows", OperationAccess.Node, RangeArguments.Parse, ExchangeAsync),
        OperationEntry.Of("exchange_blob", OperationAccess.Node, BlobArguments.Parse, BlobAsync),
    ];

    /// <inheritdoc cref="ComparisonRules.AdmitExchange"/>
    internal static TableDefinition Exchangeable(TableDefinition table, bool isSpreadThere)
    {
        ComparisonRules.Of(table).AdmitExchange(table.Name, isSpreadThere);
        return table;
    }

    /// <summary>Digests and ranges speak of all rows of a table, so an edge and its hub exchange none (rule 48).</summary>
    internal static void RefuseFiltered(IDatabaseHandle database, TableName table, OperationCall call)
    {
        if (call.Caller.Node is { } node && database.Engine.Positions.RowFilters.GetValueOrDefault(new NodeName(node))?.Tables.Contains(table) == true)
            throw new OperationError(403, Exclusions.WordsOf(TableFeature.FilteredComparison, table.Value));
    }

    private OperationAnswer Digest(RangeArguments arguments, OperationCall call)
    {
        var database = databases.Require(arguments.Database, 404);
        RefuseFiltered(database, arguments.Table, call);
        using var view = database.OpenView();
        var digest = TableDigest.Of(
            view, database.Require(arguments.Table, 404), DigestForm.Full, arguments.After, arguments.UpTo);
        return new OperationAnswer(200, writer =>
        {
            writer.WriteStartObject();
            writer.WriteString("digest", digest.Sha256);
            writer.WriteString("times", digest.Times);
            writer.WriteNumber("rows", digest.Rows);
            writer.WriteEndObject();
        });
    }

    /// <summary>
    /// Stores the piece that the caller sent, or returns the one that it asks for. Beyond the end it returns only the length of the whole content.
    /// </summary>
    private async ValueTask<OperationAnswer> BlobAsync(BlobArguments arguments, OperationCall call, CancellationToken cancellation)
    {
        var database = databases.Require(arguments.Database, 404);
        if (arguments.MissingAfter is { } table) return ListMissing(database, new MissingBlob(table, arguments.File), call);
        if (arguments.Content is { } content)
        {
            var piece = new BlobPiece(arguments.File, arguments.Offset, arguments.IsLast, null, content);
            await database.CommitOrThrowAsync<CommitResult.Applied>(new CommitRequest.LooseBlob(new NodeName(call.Caller.Node ?? call.Caller.User ?? ""), piece) { IsCompared = true }).ConfigureAwait(false);
        }

        using var view = database.OpenView();
        var part = arguments.Content is null ? view.ReadBlob(arguments.File, arguments.Offset) : null;
        return new OperationAnswer(200, writer =>
        {
            writer.WriteStartObject();
            if (part is { } known)
            {
                writer.WriteNumber("length", known.Length);
                writer.WriteBase64String("content", known.Content.Span[..Math.Min(known.Content.Length, arguments.Limit ?? int.MaxValue)]);
            }

            writer.WriteEndObject();
        });
    }

    /// <summary>A digest gives access to its content, so an edge learns none of a filtered table.</summary>
    private static OperationAnswer ListMissing(IDatabaseHandle database, MissingBlob after, OperationCall call)
    {
        var engine = database.Engine;
        var filter = engine.Positions.FilterOfEdge(new NodeName(call.Caller.Node ?? ""));
        var hidden = engine.Catalog.Tables.Values.Where(table => filter?.Tables.Contains(table.Name) == true).Select(table => table.Id).ToHashSet();
        var missing = BlobFetching.Missing(engine, after).Where(blob => !hidden.Contains(blob.Table)).Take(BlobFetching.PageSize);
        var counts = engine.Counts.MissingBlobsByTable.ToDictionary(table => table.Key.Value, table => table.Value);
        return Actors.Cluster.LifeOperations.Answer(new { missing, counts });
    }

    /// <summary>Reads this node's rows before it merges the caller's, so that each side gets the other's rows as they were.</summary>
    private async ValueTask<OperationAnswer> ExchangeAsync(RangeArguments arguments, OperationCall call, CancellationToken cancellation)
    {
        var database = databases.Require(arguments.Database, 404);
        RefuseFiltered(database, arguments.Table, call);
        var table = Exchangeable(database.Require(arguments.Table, 404), call.Fields.Flag("spread"));

        // After a rename that only one side has, the name stands for two tables.
        if (call.Fields.Element("began") is { ValueKind: System.Text.Json.JsonValueKind.Number } began && began.GetDouble() != table.Began)
            throw new OperationError(409, $"Table '{table.Name}' was renamed or replaced, and one node does not have that change yet: compare again");
        var vectors = ExchangeVectors.Of(database.Engine, table.Name);
        byte[] own;
        using (var view = database.OpenView()) own = RowExchangeCodec.Write(view, table, arguments.After, arguments.UpTo, MaxBytes);
        try
        {
            var theirs = RowExchangeCodec.Read(arguments.Table, arguments.Rows);
            var from = new NodeName(call.Caller.Node ?? call.Caller.User ?? "");
            var rows = ExchangeVectors.Read(name => call.Fields.Element(name)).Merge(theirs, from) with { IsAsked = arguments.IsAsked, Compared = table };
            var merged = await database.CommitOrThrowAsync<CommitResult.Maintained>(rows).ConfigureAwait(false);
            return new OperationAnswer(200, writer =>
            {
                writer.WriteStartObject();
                writer.WriteNumber("healed", merged.Count);
                writer.WriteBase64String("rows", own);
                vectors.Write(writer);
                writer.WriteEndObject();
            });
        }
        catch (Exception malformed) when (malformed is InvalidDataException or ValueFormatException)
        {
            throw OperationError.Bad($"'rows' cannot be read: {malformed.Message}");
        }
    }
}
