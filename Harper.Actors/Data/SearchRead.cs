using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Queries;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Actors.Data;

/// <summary>Writes the records that a query finds as a JSON array, each as soon as it is found. Then it closes the session.</summary>
internal sealed class SearchRead(DataSession session, TableAccess table, SearchQuery query, Func<TableDefinition, JsonSelection?> select, SelectionWriter? derived)
{
    public async ValueTask WriteAsync(Utf8JsonWriter json, CancellationToken cancellation)
    {
        using var closing = session;
        using var records = session.Search(table, query, derived, cancellation);
        var texts = session.TextsOf(table);
        var selection = select(session.DefinitionOf(table));
        json.WriteStartArray();
        while (await records.MoveNextAsync().ConfigureAwait(false))
        {
            RecordOutput.Write(records.Current, texts, selection, json, derived);
            await RecordOutput.FlushIfFullAsync(json, cancellation).ConfigureAwait(false);
        }
        json.WriteEndArray();
    }
}
