using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Schema;

namespace Harper.Actors.Residency;

/// <summary>Looks once through the rows of this node for <see cref="DisguisedAttributes"/>, and stores those that no write has brought.</summary>
internal sealed class DisguiseSearch(SpreadTable table)
{
    private const int RowsAtOnce = 10_000;

    private RecordKey? _after;

    /// <summary>True: more rows are waiting.</summary>
    public async ValueTask<bool> StepAsync()
    {
        if (table.Definition is not { } definition || table.Notes?.Disguised is not { } disguised) return false;
        if (!disguised.IsSearched) disguised.IsSearched = SearchOn(definition, disguised);
        if (!disguised.IsStored) await table.Database.CommitAsync(new CommitRequest.StoreDisguised(table.Name)).ConfigureAwait(false);
        return !disguised.IsSearched;
    }

    /// <summary>True: it has seen the last row.</summary>
    private bool SearchOn(TableDefinition definition, DisguisedAttributes disguised)
    {
        using var view = table.Database.OpenView();
        using var rows = view.ScanRows(definition, _after);
        for (var (count, bytes) = (1, 0L); rows.MoveNext(); count++)
        {
            disguised.Note(rows.Row.Value);
            if (count < RowsAtOnce && (bytes += rows.Row.Value.Values.Length) < SpreadTable.BatchBytes) continue;
            _after = new RecordKey(rows.Key.Span.ToArray());
            return false;
        }

        return true;
    }
}
