using Harper.Core.Operations;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>
/// The arguments of <c>export_local</c> and <c>export_to_s3</c>. As in the original, a mistake in them becomes the job's error, in the original's words where
/// it has some.
/// </summary>
/// <param name="Search">The operation whose answer is exported.</param>
internal sealed record ExportArguments(bool IsCsv, bool IsPacked, bool IsGuarded, OperationFields Search)
{
    private static readonly string[] Searches = ["search_by_value", "search_by_hash", "sql", "search_by_conditions"];

    /// <summary>The ending of the file's name.</summary>
    public string Extension => (IsCsv ? ".csv" : ".json") + (IsPacked ? ".gz" : "");

    public string Format => IsCsv ? "CSV" : "JSON";

    public string ContentType => IsPacked ? "application/gzip" : IsCsv ? "text/csv" : "application/json";

    public static ExportArguments Parse(OperationFields fields)
    {
        var format = fields.Text("format") ?? throw OperationError.Bad("format missing");
        if (format is not ("json" or "csv")) throw OperationError.Bad("format invalid. must be one of the following values: json, csv");
        if (fields.Raw("search_operation") is not { } search || search.Span[0] != '{') throw OperationError.Bad("'search_operation' is required: the search whose records are to be exported");
        var inner = OperationFields.ParseObject(search);
        if (inner.Text("operation") is not { } operation || !(Searches.Contains(operation) || operation == "search_by_id"))
            throw OperationError.Bad($"searchOperation.operation must be one of the following values: {string.Join(", ", Searches)}");
        var check = new FieldCheck(fields);
        var isGuarded = check.Flag("formula_guard") ?? true;
        check.Throw();
        return new ExportArguments(format == "csv", fields.Flag("gzip"), isGuarded, inner);
    }
}
