using System.Buffers;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Core.BulkLoad;
using Harper.Core.Commit;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>
/// Keeps the unchecked types of a table true during one load. It widens them before each batch, and at the end deals with the values that a column of texts
/// has from its former type.
/// </summary>
internal sealed class LoadedTypes(IDatabaseHandle database, TableDefinition before, TableWrites writes, Caller caller)
{
    private const int RecordsOfBatch = 1000, MostStaleBatches = 10;

    private static readonly FieldType Text = new("String", false);

    private readonly FileColumns _columns = FileColumns.ForTypes();
    private readonly OrderedDictionary<string, SchemaEdit.WidenType> _edits = [];

    public IEnumerable<string> Notes => ColumnWidening.Notes(_edits.Values, before);

    private TableDefinition Table => database.Require(before.Name, 400);

    public async Task WidenAsync(RecordBatch batch)
    {
        if (batch.Count == 0) return;
        _columns.Add(batch.Json.Span);
        List<SchemaEdit.WidenType> edits;
        using (var view = database.OpenView()) edits = ColumnWidening.For(_columns, view, Table);
        if (edits.Count == 0) return;
        await database.CommitOrThrowAsync<CommitResult.SchemaChanged>(new CommitRequest.Schema([.. edits])).ConfigureAwait(false);
        foreach (var edit in edits) _edits[edit.Attribute] = edit;
    }

    /// <summary>
    /// Stores the former values as texts. In a cluster that could overwrite a change that has not arrived yet, so there the values stay, and queries convert
    /// them.
    /// </summary>
    /// <returns>Notes on what was done, or is left to do.</returns>
    public async Task<List<string>> ConvertAsync(CancellationToken stopping)
    {
        var (table, notes) = (Table, new List<string>());
        var mayConvert = caller.SuperUser && writes.IsAlone() && table.Allows(TableFeature.IndexAlone);
        foreach (var name in _columns.Names.Where(name => name != table.PrimaryKey && HasFormerValues(table, name)))
        {
            var (count, isWhole) = mayConvert ? await ConvertAsync(name, stopping).ConfigureAwait(false) : (0, false);
            if (count > 0) notes.Add($"The values of column '{name}' that were no texts ({count}) are now stored as texts");
            if (!isWhole)
                notes.Add($"Older records show the values of column '{name}' in their former type, and queries take them for texts. "
                    + $"To store them so: UPDATE `{database.Name}`.`{table.Name}` SET `{name}` = `{name}`");
        }

        return notes;
    }

    private static bool HasFormerValues(TableDefinition table, string name) =>
        table.Find(name) is { Unchecked: UncheckedType.String } && FormerValues.TypeOf(table, name) is not null;

    private async Task<(int Count, bool IsWhole)> ConvertAsync(string name, CancellationToken stopping)
    {
        var (count, stale) = (0, 0);
        RecordKey? after = null;
        do
        {
            stopping.ThrowIfCancellationRequested();
            var (list, last) = UpdatesAfter(after, name);
            try
            {
                var updates = list.Count;
                await writes.CommitAsync(database, list, caller.User, default, CancellationToken.None).ConfigureAwait(false);
                (count, after) = (count + updates, last);
                if (last is null) return (count, true);
            }
            catch (OperationError refused)
            {
                // The file is loaded, so the job does not fail for this. A record that has changed meanwhile is read again.
                stale += WriteCondition.IsStaleRead(refused.Message) ? 1 : MostStaleBatches;
            }
        }
        while (stale < MostStaleBatches);
        return (count, false);
    }

    /// <returns>The updates for the next records, and the last key that was read; null: the table ends there.</returns>
    private (WriteList Updates, RecordKey? Last) UpdatesAfter(RecordKey? after, string name)
    {
        var (table, list) = (Table, writes.NewList());
        using var view = database.OpenView();
        using var records = view.Scan(table, after);
        for (var read = 1; records.MoveNext(); read++)
        {
            var (key, record) = (new RecordKey(records.Current.Key.Span.ToArray()), records.Current.Record);
            if (RecordReader.TryFindMemory(record, name, out var value) && DeclaredForm.Differs(value.Span, Text))
            {
                var unchanged = WriteCondition.AsRead(RecordTag.Of(record), null);
                TableEncoder.Of(table).Read(UpdateOf(name, value), new KeyName(key), WriteMode.Update, writes.KeysOf(database, table), list, unchanged);
                if (records.Current.ExpiresAt is { } expiry) list.ExpireLast(expiry);
            }

            if (read == RecordsOfBatch) return (list, key);
        }

        return (list, null);
    }

    private static ReadOnlyMemory<byte> UpdateOf(string name, ReadOnlyMemory<byte> former)
    {
        var update = new ArrayBufferWriter<byte>(64);
        using (var json = new Utf8JsonWriter(update))
        {
            json.WriteStartObject();
            json.WritePropertyName(name);
            ExactValue.Write(DeclaredForm.Of(former, Text).Span, json);
            json.WriteEndObject();
        }

        return update.WrittenMemory;
    }
}
