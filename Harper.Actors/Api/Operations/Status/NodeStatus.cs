using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Status;

/// <summary>
/// What operators say of this node: rows of <c>system.hdb_status</c>, which never leave it and outlive restarts (R-SYS-04). Safe for any thread.
/// </summary>
public sealed class NodeStatus(IDatabaseDirectory databases)
{
    public const string Primary = "primary", Maintenance = "maintenance", Availability = "availability";
    public const string Available = "Available", Unavailable = "Unavailable";

    private const string Copying = "This clone is still being copied from its leader";

    private static readonly TableName Table = new("hdb_status");
    private static readonly ShapeCache Shapes = new();

    private IDatabaseHandle System => databases.Require(DatabaseName.System, 503);

    /// <summary>False: an operator asks load balancers to send this node no requests. It still answers those that come.</summary>
    public bool IsAvailable => Read(Availability) != Unavailable;

    /// <summary>What was said under an id; null: nothing.</summary>
    public string? Read(string id) => Read(id, "status");

    /// <summary>Whether the node is unavailable because it is a clone that is still being copied, and not by the word of an operator.</summary>
    internal bool IsCopying => Read(Availability, "message") == Copying;

    /// <summary>Writes the row of an id with its times, or an empty object.</summary>
    public void Write(string id, Utf8JsonWriter writer)
    {
        using var view = System.OpenView();
        if (view.Catalog.Find(Table) is { } table && NameKey.Of(id) is { } key && view.TryRead(table, key, out var row)) JsonRecordWriter.Write(row.Record, writer);
        else
        {
            writer.WriteStartObject();
            writer.WriteEndObject();
        }
    }

    /// <summary>Writes all rows as an array.</summary>
    public void WriteAll(Utf8JsonWriter writer)
    {
        writer.WriteStartArray();
        using var view = System.OpenView();
        if (view.Catalog.Find(Table) is { } table)
        {
            using var rows = view.Scan(table);
            while (rows.MoveNext()) JsonRecordWriter.Write(rows.Current.Record, writer);
        }

        writer.WriteEndArray();
    }

    public Task SetAsync(string id, string status, string? user) => SetAsync(id, status, null, user);

    /// <inheritdoc cref="IsCopying"/>
    internal Task SetCopyingAsync() => SetAsync(Availability, Unavailable, Copying, null);

    public Task ClearAsync(string id, string? user) => NameKey.Of(id) is null ? Task.CompletedTask : CommitAsync(id, WriteMode.Delete, EncodedRecord.Empty, user);

    private string? Read(string id, string attribute)
    {
        using var view = databases.Find(DatabaseName.System)?.OpenView();
        return view?.Catalog.Find(Table) is { } table && NameKey.Of(id) is { } key && view.TryRead(table, key, out var row)
            && RecordReader.TryFind(row.Record, attribute, out var value) && new ValueReader(value) is { Kind: ValueKind.Text } text
            ? global::System.Text.Encoding.UTF8.GetString(text.ReadText()) : null;
    }

    private Task SetAsync(string id, string status, string? message, string? user)
    {
        var record = new RecordBuilder(Shapes);
        record.SetText("id", id);
        record.SetText("status", status);
        if (message is not null) record.SetText("message", message);
        using (var view = System.OpenView())
        {
            record.SetNumber("__updatedtime__", view.Now);
            if (view.Catalog.Find(Table) is { } table && view.TryRead(table, KeyCodec.FromText(id), out var row)
                && RecordReader.TryFind(row.Record, "__createdtime__", out var created)) record.Set("__createdtime__", created);
            else record.SetNumber("__createdtime__", view.Now);
        }

        return CommitAsync(id, WriteMode.Put, record.Build(), user);
    }

    private Task CommitAsync(string id, WriteMode mode, EncodedRecord record, string? user) =>
        System.CommitOrThrowAsync<CommitResult.Written>(new CommitRequest.Local([new LocalWrite(Table, KeyCodec.FromText(id), mode, record)], user) { Bytes = record.Values.Length + 64 });
}
