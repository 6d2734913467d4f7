using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Queries;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Actors.Data;

/// <summary>Writes the records of the given keys, in the order of the keys, and leaves out missing ones (R-SRC-01). Then it closes the session.</summary>
internal sealed class KeyRead(DataSession session, TableAccess table, List<KeyName> keys, Func<TableDefinition, JsonSelection?> select, SelectionWriter? derived)
{
    public bool WithVersions { get; init; }

    public async ValueTask WriteAsync(Utf8JsonWriter json, CancellationToken cancellation)
    {
        using var closing = session;
        var slices = session.Slices(cancellation);
        var texts = session.TextsOf(table);
        var selection = select(session.DefinitionOf(table));
        using var records = session.Find(table, keys);
        var related = RelatedRecords.Of(session, table, null, derived);
        json.WriteStartArray();
        for (var left = keys.Count; left > 0; left--)
        {
            if (slices.IsDue()) await slices.PauseAsync().ConfigureAwait(false);
            if (await records.NextAsync(cancellation).ConfigureAwait(false) is not { } record) continue;
            await related.PrepareAsync(record, null, cancellation).ConfigureAwait(false);
            if (WithVersions)
            {
                json.WriteStartObject();
                json.WriteString("version", RecordTag.Of(record.Record, table.Readable));
                json.WritePropertyName("record");
            }
            RecordOutput.Write(record, texts, selection, json, derived);
            if (WithVersions) json.WriteEndObject();
            await RecordOutput.FlushIfFullAsync(json, cancellation).ConfigureAwait(false);
        }
        json.WriteEndArray();
    }
}
