using Harper.Actors.Data;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;

namespace Harper.Actors.Operations.Search;

/// <summary>Gives the bytes of a Blob attribute piece by piece, to clients that have only the operations port.</summary>
internal sealed class BlobOperations(DataAccess data) : IOperationFamily
{
    private const int MostPieceBytes = 1 << 20;

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.OfRole("read_blob", Parse, asked => AccessDemand.Of(asked.Database, asked.Table, Grants.Read, [asked.Attribute]), ReadAsync),
    ];

    private static Asked Parse(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var (database, table, attribute) = (check.Database(), check.RequiredName("table"), check.Required("attribute"));
        var offset = check.Count("offset", 0) ?? 0;
        if (!call.Fields.IsGiven("id")) check.Problem("'id' is required");
        check.Throw();
        return new Asked(new DatabaseName(database), new TableName(table), call.Fields.Raw("id")!.Value, attribute, offset);
    }

    private async ValueTask<OperationAnswer> ReadAsync(Asked asked, OperationCall call, CancellationToken cancellation)
    {
        using var session = data.Open(call.Caller);
        var table = session.Table(asked.Database, asked.Table, Grants.Read);
        var key = RecordKeys.ReadNames((byte[])[(byte)'[', .. asked.Id.Span, (byte)']'], table.Definition.KeyCastType)[0];
        var content = await FileContent.FindAsync(session, table, key, asked.Attribute, cancellation).ConfigureAwait(false)
            ?? throw OperationError.NotFound($"There is no such record, or it has no blob in '{asked.Attribute}'");
        var piece = content.Read(asked.Offset);
        return new OperationAnswer(200, json =>
        {
            json.WriteStartObject();
            json.WritePropertyName("file");
            content.File.Describe(json);
            json.WriteBase64String("base64", piece.Span[..Math.Min(piece.Length, MostPieceBytes)]);
            json.WriteEndObject();
        });
    }

    private sealed record Asked(DatabaseName Database, TableName Table, ReadOnlyMemory<byte> Id, string Attribute, int Offset);
}
