using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Operations.Data;
using Harper.Actors.Resources;
using Harper.Core;
using Harper.Core.Commit;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Reading;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Prepared;

/// <summary>
/// A GET, PUT or PATCH of one record of an exported table, for one key after the other. It serves the plainest case only, and leaves every other one and every
/// mistake in a request to <see cref="TableResource"/>.
/// </summary>
/// <param name="mode">Null: the record is read.</param>
internal sealed class PreparedRecord(BoundTable table, TableAccess access, WriteMode? mode, TableWrites writing, Caller caller) : PreparedOperation
{
    private const int MostRecordBytes = 32 << 10;

    public override string ListField => "";

    /// <summary>The key of the next call, as its URL has it.</summary>
    public string Key { get; set; } = "";

    /// <summary>From this length on an answer is compressed, which only the long way does.</summary>
    public long PackedFrom { get; set; } = long.MaxValue;

    /// <summary>The status and the headers of the last answer.</summary>
    public (int Status, string? Tag, double? Modified) Answered { get; private set; }

    /// <summary>Null: the role names attributes or lacks a right, the request meets attributes that are not stored, or the cluster decides it.</summary>
    public static PreparedRecord? Of(DataAccess data, TableResource resource, string method, Caller caller)
    {
        WriteMode? mode = method switch { "PUT" => WriteMode.Put, "PATCH" => WriteMode.Upsert, _ => null };
        if (data.Bind(resource.Database, resource.Table.Name) is not { } table || table.Definition.Declaration is { IsPopulated: false }) return null;
        if (mode is null ? EnumerableAttributes.AddTo(null, table.Definition) is not null : !table.Definition.Derived.Items.IsEmpty) return null;
        var access = new TableAccess(table.Database, table.Definition, caller);
        var isAllowed = mode is null
            ? access.Permission.Granted.HasFlag(Grants.Read)
            : access.Permission.Granted.HasFlag(Grants.Insert | Grants.Update) && table.Definition.Allows(TableFeature.ShortRestWrite);
        return isAllowed && access.Readable is null ? new PreparedRecord(table, access, mode, data.Writes, caller) { Reads = data.CurrentReads } : null;
    }

    public override ValueTask<bool> TryRunAsync(ReadOnlyMemory<byte> list, Utf8JsonWriter answer) =>
        !table.IsCurrent || PathKey.TryParse(Key, table.Definition) is not { } key ? new(false)
        : mode is { } write ? TryWriteAsync(write, key, list)
        : new(table.ServesAllReads && Reads.AllowFastPath(table.Database.Name, table.Definition.Name) && TryRead(key, answer));

    private bool TryRead(KeyName key, Utf8JsonWriter answer)
    {
        if (access.IsRulePlain && table.Database.TryReadLatest(table.Catalog, table.Definition, key.Key, out var latest) && access.Shows(latest, view: null))
            return TryShow(latest, answer);
        using var view = table.Database.OpenView();
        if (view.HasBlobs || !ReferenceEquals(view.Catalog, table.Catalog)) return false;
        Answered = (404, null, null);
        return !view.TryRead(table.Definition, key, out var record) || !access.Shows(record, view) || TryShow(record, answer);
    }

    private bool TryShow(in VisibleRecord record, Utf8JsonWriter answer)
    {
        if (Threshold.ShortAnswer.IsExceeded(record.Record.Values.Length, MostRecordBytes)) return false;
        if (Message.TryReadBytes(record.Record, out _, out _)) return false;
        JsonRecordWriter.Write(record.Record, answer);
        if (answer.BytesCommitted + answer.BytesPending >= PackedFrom) return false;
        access.Counts?.Read(record.Record);
        Answered = (200, RecordTag.Of(record.Record), table.Database.Engine.DateOf(table.Definition, record));
        return true;
    }

    private async ValueTask<bool> TryWriteAsync(WriteMode write, KeyName key, ReadOnlyMemory<byte> body)
    {
        var writes = writing.NewList();
        try
        {
            try
            {
                writing.Add(access, write, key, JsonBody.Check(body), condition: null, isText: false, writes, cleared: null);
            }
            catch (OperationError)
            {
                return false;
            }

            writes.HeldTo(caller.Rules, table.Catalog);
            var result = WriteResult.Of(await writing.Pipeline.CommitForWritersTurnAsync(table.Database, writes, caller.User).ConfigureAwait(false));
            if (result.Case == WriteCase.Replan) return false;
            result.OrThrow();
            Answered = (204, null, null);
            return true;
        }
        finally
        {
            writes.Release();
        }
    }
}
