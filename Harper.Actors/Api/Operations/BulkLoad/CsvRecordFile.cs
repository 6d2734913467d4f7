using System.Text.Json;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>A CSV file. Its layout and columns are found in its first rows, and the types of its cells once all rows were read.</summary>
internal sealed class CsvRecordFile : IRecordFile
{
    private const int MaxShown = 60;

    private readonly ICsvReader _csv;
    private readonly LoadInput _input;
    private readonly TableDefinition _table;
    private readonly CsvHeader _header;
    private readonly Func<IEnumerable<CsvRow>, CsvReading, IEnumerable<RecordBatch>> _toBatches;
    private readonly LoadOptions _options;
    private readonly RepeatedHeader _repeated;
    private CsvSurvey? _survey;
    private bool _isSurveyed;
    private CsvReading _reading;

    public CsvRecordFile(ICsvReader csv, LoadInput input, CsvHeader header, TableDefinition table, LoadOptions options, int maxRecords, int maxBytes)
    {
        (_csv, _input, _header, _table, _options) = (csv, input, header, table, options);
        if (!options.GenerateKeys) RequireKey();
        _reading = CsvReading.First(header.Columns.WithTypes(options), table, header.Layout, options);
        _survey = new CsvSurvey(_reading, header.Layout, options);
        _repeated = new RepeatedHeader(header, options);
        _toBatches = new CsvBatches(table, maxRecords, maxBytes).Read;
    }

    public IEnumerable<string> Notes => _header.Columns.Notes.Concat(_header.Above.Select(Passed)).Concat(_reading.Notes)
        .Concat(_repeated.Notes).Prepend(_header.Note).OfType<string>();

    public bool HasHeader => _header.Kind != FirstRow.Record;

    public IEnumerable<RecordBatch> Batches() => _toBatches(Rows(_survey), _reading);

    public bool Learn()
    {
        if (_survey is null) return false;
        if (!_isSurveyed)
        {
            // The check gave up half-way, and the rows below may change how all are read.
            _survey = new CsvSurvey(_reading, _header.Layout, _options);
            foreach (var row in Rows(null)) _survey.Add(row);
        }
        _reading = _survey.Conclude(Rows(null));
        _survey = null;
        if (_repeated.Decide(_reading.Columns)) return true;
        // The type of a column decides whether its empty cells are null, which a required attribute refuses.
        return _reading.IsSpecial || _table.Attributes.Any(attribute => attribute is { Nullable: false, IsPrimaryKey: false, Type: null or "Any" });
    }

    public void Describe(Utf8JsonWriter json)
    {
        json.WriteString("format", "csv");
        json.WriteString("separator", CsvLayoutSearch.Shown(_header.Layout.Separator));
        json.WriteString("decimal", _reading.HasDecimalCommas ? "," : ".");
        json.WriteNumber("header_line", HasHeader ? _header.Row.Line : 0);
        json.WriteStartObject("types");
        foreach (var (column, rules) in _reading.Columns.All.Zip(_reading.Rules))
            if (column.Name is { } name) json.WriteString(name, rules.Type is null or "Any" ? rules.Kind.ToString() : rules.Type);
        json.WriteEndObject();
    }

    private void RequireKey()
    {
        if (!HasHeader && !_header.Columns.Names.Contains(_table.PrimaryKey))
        {
            throw OperationError.Bad($"No column of the file is '{_table.PrimaryKey}', the key of table '{_table.Name}', so nothing was loaded. "
                + $"Line {_header.Row.Line} names {CsvColumns.Listed(_header.Row.Cells)}, which were read as values and not as a header. "
                + $"Name the columns, as with 'columns': {{\"column_1\": \"{_table.PrimaryKey}\"}}, or say 'generate_keys': true");
        }

        try
        {
            _header.Columns.RequireKey(_table, _header.Row.Line);
        }
        catch (OperationError missing) when (_header.Note is { } doubt)
        {
            throw OperationError.Bad($"{missing.Message}. {doubt}");
        }
    }

    private IEnumerable<CsvRow> Rows(CsvSurvey? survey)
    {
        using var text = _input.OpenText();
        var above = _header.Layout.RowsAbove + (HasHeader ? 1 : 0);
        // The text was copied from a chat or a page of documentation, together with the fence around the code.
        var isFenced = _header.Above.Any(row => row.Cells[0].StartsWith("```", StringComparison.Ordinal));
        foreach (var row in _csv.Read(text, _header.Layout))
        {
            if (above > 0)
            {
                if (!row.IsBlank) above--;
                continue;
            }
            if (isFenced && row.Cells is ["```"]) continue;
            if (_repeated.Passes(row)) continue;
            survey?.Add(row);
            yield return row;
        }
        _isSurveyed = true;
    }

    private static string Passed(CsvRow row)
    {
        var title = string.Join(' ', row.Cells.Where(cell => cell.Length > 0));
        return $"Line {row.Line} stands above the header and was passed over: '{(title.Length > MaxShown ? title[..MaxShown] + "..." : title)}'";
    }
}
