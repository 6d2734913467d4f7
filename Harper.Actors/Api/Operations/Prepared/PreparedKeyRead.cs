using System.Text.Json;
using Harper.Actors.Data;
using Harper.Core;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations.Writes;
using Harper.Core.Reading;

namespace Harper.Actors.Operations.Prepared;

/// <summary><c>search_by_id</c> for a few keys and a short answer, which need neither a deadline nor a pause.</summary>
internal sealed class PreparedKeyRead(BoundTable table, TableAccess access, JsonSelection? selection, int errorStatus) : PreparedOperation
{
    private const int MostKeys = 32;
    private const int MostAnswerBytes = 64 << 10;

    private readonly string? _keyType = table.Definition.KeyCastType;

    /// <summary>After one answer that was too long no other is tried, because each would be read twice.</summary>
    private bool _isTooLong;

    public override string ListField => "ids";

    public override ValueTask<bool> TryRunAsync(ReadOnlyMemory<byte> list, Utf8JsonWriter answer)
    {
        if (!table.ServesAllReads || !Reads.AllowFastPath(table.Database.Name, table.Definition.Name)) return new(false);
        if (table.Definition.Declaration is { IsPopulated: false }) return new(false);
        if (_isTooLong || !table.IsCurrent || RecordKeys.ReadNames(list, _keyType, errorStatus) is not { Count: <= MostKeys } keys) return new(false);
        answer.WriteStartArray();
        var isWhole = keys is [var only] && access.IsRulePlain
            && table.Database.TryReadLatest(table.Catalog, table.Definition, only.Key, out var record)
            ? TryWrite(record, view: null, answer) : TryWriteFromView(keys, answer);
        answer.WriteEndArray();
        return new(isWhole);
    }

    private bool TryWriteFromView(List<KeyName> keys, Utf8JsonWriter answer)
    {
        using var view = table.Database.OpenView();
        if (!ReferenceEquals(view.Catalog, table.Catalog)) return false;
        foreach (var key in keys)
            if (view.TryRead(table.Definition, key, out var record) && !TryWrite(record, view, answer)) return false;
        return true;
    }

    private bool TryWrite(in VisibleRecord record, IReadView? view, Utf8JsonWriter answer)
    {
        if (!access.Shows(record, view)) return true;
        table.Database.Meter.Of(table.Definition.Name)?.Read(record.Record);
        RecordOutput.Write(record, view is { HasBlobs: true } ? view : null, selection, answer);
        _isTooLong = Threshold.ShortAnswer.IsExceeded(answer.BytesCommitted + answer.BytesPending, MostAnswerBytes);
        return !_isTooLong;
    }
}
