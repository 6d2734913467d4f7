using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>
/// Turns the rows of a CSV file into batches of records. The header names the attributes. A row with a value outside the named columns is refused, so that no
/// value is lost.
/// </summary>
public sealed class CsvBatches(TableDefinition table, int maxRecords, int maxBytes)
{
    private const int MaxShown = 60;

    /// <summary>The header's names, made to follow the name rule (R-SCH-09), with the types of declared attributes.</summary>
    public (string Name, string? Type)[] Header(string[] row) => [.. CsvColumns.Read(row, table, LoadOptions.None).All.Select(column => (column.Name ?? "", column.Type))];

    /// <summary>Checks the header and counts the records, without encoding them.</summary>
    public int Count(IEnumerable<string[]> rows)
    {
        var count = -1;
        foreach (var row in rows)
            if (++count == 0) Header(row);
        return Math.Max(0, count);
    }

    /// <summary>The rows of a file whose first row is the header.</summary>
    /// <exception cref="OperationError">400: a row is refused.</exception>
    public IEnumerable<RecordBatch> Read(IEnumerable<string[]> rows)
    {
        CsvReading? reading = null;
        var number = 1;
        foreach (var batch in Read(Data(), () => reading!))
        {
            if (batch.Refused is [var refused, ..]) throw OperationError.Bad($"Row {refused.Line} {refused.Problem}");
            yield return batch;
        }

        IEnumerable<CsvRow> Data()
        {
            foreach (var row in rows)
            {
                if (reading is null) reading = CsvReading.First(CsvColumns.Read(row, table, LoadOptions.None), table, new CsvLayout(), LoadOptions.None);
                else yield return new CsvRow(row, ++number);
            }
        }
    }

    /// <summary>The rows below the header.</summary>
    public IEnumerable<RecordBatch> Read(IEnumerable<CsvRow> rows, CsvReading reading) => Read(rows, () => reading);

    private IEnumerable<RecordBatch> Read(IEnumerable<CsvRow> rows, Func<CsvReading> reading)
    {
        using var batch = new RecordBatchBuilder(maxRecords, maxBytes);
        var (last, isExplained) = (0, false);
        foreach (var row in rows)
        {
            var line = row.LastLine == last + 1 ? row.LastLine : row.Line;
            last = row.LastLine;
            // In a file with a single column, an empty line is an empty value and not a blank row, unless the column is the key, which cannot be empty.
            if (row.IsBlank && (reading().Columns.All.Length > 1 || reading().KeyIndex == 0)) continue;
            if (ProblemOf(row, reading(), ref isExplained) is { } problem) batch.Refuse(line, problem);
            else
            {
                WriteRecord(batch, row, reading());
                batch.Written(line);
            }
            if (batch.IsFull) yield return batch.Take();
        }

        if (!batch.IsEmpty) yield return batch.Take();
    }

    /// <param name="isExplained">An earlier line has the remedy for a column without a name.</param>
    private string? ProblemOf(in CsvRow row, CsvReading reading, ref bool isExplained)
    {
        var columns = reading.Columns.All;
        if (reading.Columns.SecondLine is > 0 and var second && row.Line == second)
            return "has names for columns that the line above leaves without one, so the header seems to have two rows: make them one. "
                + "If it is a record, name those columns";
        if (!reading.GenerateKeys && reading.KeyIndex is >= 0 and var key && (key >= row.Cells.Length || string.IsNullOrWhiteSpace(row.Cells[key])))
            return $"has no value in column '{table.PrimaryKey}', which is the table's key";
        for (var i = 0; i < row.Cells.Length; i++)
        {
            var cell = row.Cells[i];
            if (i >= columns.Length)
            {
                if (string.IsNullOrWhiteSpace(cell)) continue;
                return $"has {row.Cells.Length} values, and the header names {columns.Length} columns: there is none for '{Short(cell)}'. A value with '{CsvLayoutSearch.Shown(reading.Separator)}' in it must stand in quotes";
            }
            var column = columns[i];
            if (column.Name is null && !column.IsLeftOut && !string.IsNullOrWhiteSpace(cell))
            {
                var remedy = isExplained ? "" : ": name it there or with 'columns': {\"\": \"a name\"}, where null leaves it out";
                isExplained = true;
                return $"has '{Short(cell)}' in column {i + 1}, which the header does not name{remedy}";
            }
            if (reading.Rules[i].Type is not null && CellCoercion.ProblemOf(cell, reading.Rules[i], row.Quoted?[i] ?? false) is { } problem)
                return $"column '{column.Name}': {problem}";
        }
        return null;
    }

    private void WriteRecord(RecordBatchBuilder batch, in CsvRow row, CsvReading reading)
    {
        var json = batch.Json;
        var columns = reading.Columns.All;
        json.WriteStartObject();
        for (var i = 0; i < columns.Length && i < row.Cells.Length; i++)
        {
            if (columns[i].Name is not { } name || (i == reading.KeyIndex && string.IsNullOrWhiteSpace(row.Cells[i]))) continue;
            var isQuoted = row.Quoted?[i] ?? false;
            if (reading.SkipsEmpty && row.Cells[i].Length == 0 && !(isQuoted && reading.Rules[i].QuotedIsText)) continue;
            json.WritePropertyName(name);
            CellCoercion.Write(json, row.Cells[i], reading.Rules[i], isQuoted);
        }
        json.WriteEndObject();
    }

    internal static string Short(string cell) => cell.Length > MaxShown ? cell[..MaxShown] + "..." : cell;
}
