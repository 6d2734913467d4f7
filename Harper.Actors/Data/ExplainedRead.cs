using System.Text.Json;
using Harper.Core.Search;

namespace Harper.Actors.Data;

/// <summary>Runs a search and writes its report in place of its records. The report stands in a list, so that every reader of searches can take it.</summary>
internal sealed class ExplainedRead(DataSession session, TableAccess table, SearchQuery query)
{
    public async ValueTask WriteAsync(Utf8JsonWriter json, CancellationToken cancellation)
    {
        var report = await session.ExplainAsync(table, query, cancellation).ConfigureAwait(false);
        json.WriteStartArray();
        report.Write(json);
        json.WriteEndArray();
    }

    public async ValueTask WriteAndCloseAsync(Utf8JsonWriter json, CancellationToken cancellation)
    {
        using var closing = session;
        await WriteAsync(json, cancellation).ConfigureAwait(false);
    }
}
