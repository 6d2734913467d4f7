using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;
using Harper.Actors.Operations.Data;
using Harper.Core.BulkLoad;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>Loads a file that lies on a client's machine: the client sends it in pieces, asks what it holds, and has it imported.</summary>
internal sealed class UploadOperations(Uploads uploads, IWorkbooks workbooks, ICsvReader csv, IDatabaseDirectory databases, TableWrites writes, IJobs jobs)
    : IOperationFamily
{
    private const int MaxPieceBytes = 8 << 20, MaxName = 250;

    private static readonly TimeSpan DeletePatience = TimeSpan.FromSeconds(5);

    public IEnumerable<OperationEntry> Entries =>
    [
        OfWriters("upload_file", UploadAsync),
        OfWriters("describe_upload", DescribeAsync) with { Deadline = TimeSpan.FromHours(6) },
        OfWriters("delete_upload", DeleteAsync),
        OperationEntry.OfRole("import_upload", ParseImport, asked => Demand(asked.Load), (asked, call, _) => ImportAsync(asked.Load, asked.Id, call)),
    ];

    /// <summary>An upload takes room on the disk, so it is only for those who could import it somewhere.</summary>
    private static OperationEntry OfWriters(string name, Func<OperationCall, CancellationToken, ValueTask<OperationAnswer>> run) =>
        OperationEntry.OfRole(name, _ => 0, _ => AccessDemand.Nothing, (_, call, cancellation) => MayImport(call.Caller)
            ? run(call, cancellation)
            : throw OperationError.Forbidden("Files are taken only from a role that may write all attributes of some table. Others load with csv_data_load"));

    private static bool MayImport(Caller caller) => caller.SuperUser || caller.Role.StructureUser || caller.Role.StructureDatabases.Count > 0
        || caller.Role.Tables.Keys.Any(table => MayImport(caller.On(new DatabaseName(table.Database), new TableName(table.Table))));

    private static bool MayImport(TablePermission permission) => permission.HasWhole(Grants.Insert) || permission.HasWhole(Grants.Update);

    private static AccessDemand Demand(LoadArguments load) => AccessDemand.Of(load.Database, load.Table, DataOperations.Needed(load.Mode));

    private static (LoadArguments Load, string Id) ParseImport(OperationCall call) => LoadArguments.Parse(call, check => check.Required("upload_id"));

    private Upload Require(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var id = check.Required("upload_id");
        check.Throw();
        return Require(id, call.Caller);
    }

    private Upload Require(string id, Caller caller) =>
        uploads.Require(id, caller.User) is var upload && TokenOwners.Admits(upload.Owner, caller, databases) ? upload : throw Upload.Gone();

    private async ValueTask<OperationAnswer> UploadAsync(OperationCall call, CancellationToken cancellation)
    {
        var piece = PieceOf(call.Fields);
        var isFirst = !call.Fields.Has("upload_id") || call.Fields.IsNull("upload_id");
        var offset = call.Fields.Number("offset") ?? (isFirst ? 0 : -1);
        if (offset < 0 || !double.IsInteger(offset) || (isFirst && offset > 0))
            throw OperationError.Bad("'offset' must be the number of bytes that were sent before, and stands beside 'upload_id'");
        var name = call.Fields.Text("name") ?? "";
        var upload = isFirst ? uploads.Begin(call.Caller.User, TokenOwners.Of(call.Caller), name[..Math.Min(name.Length, MaxName)]) : Require(call);
        try
        {
            var size = await upload.WriteAsync((long)offset, piece, cancellation).ConfigureAwait(false);
            return OperationAnswer.Json(JsonSerializer.SerializeToElement(new { upload_id = upload.Id, size }));
        }
        catch when (isFirst)
        {
            await upload.TryDeleteAsync(DeletePatience).ConfigureAwait(false);
            throw;
        }
    }

    private static byte[] PieceOf(OperationFields fields)
    {
        var raw = fields.Raw("data") ?? throw OperationError.Bad("'data' is required: a piece of the file in base64");
        var tooLarge = new OperationError(413, $"'data' may hold {MaxPieceBytes >> 20} MiB: send the file in pieces, with 'upload_id' and 'offset'");
        if (raw.Length > 2L * MaxPieceBytes) throw tooLarge;
        var reader = new Utf8JsonReader(raw.Span);
        if (!reader.Read() || reader.TokenType != JsonTokenType.String || !reader.TryGetBytesFromBase64(out var piece))
            throw OperationError.Bad("'data' must be a text in base64");
        return piece.Length > MaxPieceBytes ? throw tooLarge : piece;
    }

    private async ValueTask<OperationAnswer> DescribeAsync(OperationCall call, CancellationToken cancellation)
    {
        var upload = Require(call);
        var check = new FieldCheck(call.Fields);
        var database = new DatabaseName(check.Database());
        TableName? name = call.Fields.Has("table") ? new TableName(check.RequiredName("table")) : null;
        var key = call.Fields.Has("primary_key") ? check.RequiredName("primary_key") : null;
        var (given, choice) = (LoadOptions.Parse(check), SheetChoice.Parse(check));
        check.Throw();
        var table = name is { } asked && MayImport(call.Caller.On(database, asked)) ? databases.Find(database)?.Engine.Catalog.Find(asked) : null;
        if (table is not null && key is not null && key != table.PrimaryKey)
            throw OperationError.Bad($"Table '{table.Name}' exists, and its key is '{table.PrimaryKey}' and not '{key}'");
        return OperationAnswer.Json(await upload.UseAsync(() => Task.Run(Survey, cancellation), cancellation).ConfigureAwait(false));

        JsonElement Survey()
        {
            var (input, options) = upload.Open(choice, given, workbooks, csv, cancellation);
            if (table is not null) options = RecordLoad.WithKeysOf(databases.Require(database, 400), table, options);
            var found = new UploadSurvey(csv, writes, input, options, table, key) { OpenView = () => databases.Require(database, 400).OpenView() }.Run();
            if (upload.Sheet is { } sheet)
                (found["format"], found["sheet"], found["sheets"]) = ("xlsx", sheet.Name, JsonSerializer.SerializeToNode(sheet.All));
            return JsonSerializer.SerializeToElement(found);
        }
    }

    private async ValueTask<OperationAnswer> ImportAsync(LoadArguments load, string id, OperationCall call)
    {
        // The attributes of a JSON file are known only at its end.
        if (!call.Caller.On(load.Database, load.Table).HasWhole(DataOperations.Needed(load.Mode)))
            throw OperationError.Forbidden("A file is imported only by a role that may write all attributes of the table. Others load with csv_data_load");
        var upload = Require(id, call.Caller);
        databases.Require(load.Database, 400).Require(load.Table, 400);
        var check = new FieldCheck(call.Fields);
        var sheet = SheetChoice.Parse(check);
        check.Throw();
        return await OperationAnswer.AsJobAsync(jobs, call, async (progress, stopping) =>
        {
            var message = await upload.UseAsync(() => LoadAsync(progress, stopping), stopping).ConfigureAwait(false);
            await upload.TryDeleteAsync(DeletePatience).ConfigureAwait(false);
            return message;
        }).ConfigureAwait(false);

        Task<string> LoadAsync(IJobProgress progress, CancellationToken stopping)
        {
            var (input, options) = upload.Open(sheet, load.Options, workbooks, csv, stopping);
            return new RecordLoad(databases, csv, writes, load with { Options = options }, call.Caller) { FileName = upload.Name }
                .RunAsync(input, null, progress, stopping);
        }
    }

    private async ValueTask<OperationAnswer> DeleteAsync(OperationCall call, CancellationToken cancellation) =>
        await Require(call).TryDeleteAsync(DeletePatience).ConfigureAwait(false)
            ? OperationAnswer.Message("The upload was deleted")
            : throw new OperationError(409, "The upload is being read: wait for that, or end its job with cancel_job");
}
