using System.Text.Json;
using Harper.Core;
using Harper.Core.Json;
using Harper.Core.Queries;
using Harper.Core.Reading;

namespace Harper.Actors.Data;

/// <summary>Writes the records of an answer as JSON and flushes them as they grow, so that no answer is in memory as a whole.</summary>
internal static class RecordOutput
{
    private const int FlushBytes = 64 * 1024;

    /// <param name="texts">The view to read long texts from, which are stored beside their records; null: the database has none.</param>
    /// <param name="derived">Writes the record in place of <paramref name="selection"/>, with computed attributes and related records.</param>
    public static void Write(in VisibleRecord found, IReadView? texts, JsonSelection? selection, Utf8JsonWriter json, SelectionWriter? derived = null)
    {
        var record = texts is null || ExactValue.IsExport(json) ? found : texts.WithTexts(found);
        if (derived is not null) derived.Write(record, json);
        else if (selection is null) JsonRecordWriter.Write(record.Record, json);
        else JsonRecordWriter.Write(record.Record, selection, json);
    }

    /// <summary>Called after each record. Nearly always completes at once.</summary>
    public static ValueTask FlushIfFullAsync(Utf8JsonWriter json, CancellationToken cancellation) =>
        Threshold.FlushedBytes.IsReached(json.BytesPending, FlushBytes) ? new ValueTask(json.FlushAsync(cancellation)) : ValueTask.CompletedTask;
}
