using System.Text.Json;
using Harper.Actors.Residency;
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
        using var spread = session.FindSpread(table, keys);
        var related = derived is null ? null : SpreadRelations.Of(session, table, null, derived);
        json.WriteStartArray();
        foreach (var key in keys)
        {
            if (slices.IsDue()) await slices.PauseAsync().ConfigureAwait(false);
            var finding = spread is null ? session.FindAsync(table, key, cancellation) : table.CountedAsync(spread.NextAsync(cancellation));
            if (await finding.ConfigureAwait(false) is not { } record) continue;
            if (related is not null) await related.PrepareAsync(record, null, cancellation).ConfigureAwait(false);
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
