namespace Harper.Actors.Operations.BulkLoad;

/// <summary>The port to the library that reads Excel workbooks (.xlsx).</summary>
internal interface IWorkbooks
{
    /// <summary>Writes a sheet as CSV in UTF-8, with commas and decimal points.</summary>
    /// <param name="sheet">Null: the first.</param>
    /// <param name="scratch">Where the texts of a large workbook may wait; null: in memory.</param>
    /// <param name="written">Is told the size of the CSV as it grows.</param>
    /// <returns>The names of all sheets; null: the file is no workbook, and nothing was written.</returns>
    /// <exception cref="Core.Operations.OperationError">400: the workbook is damaged, or has no such sheet.</exception>
    IReadOnlyList<string>? SaveAsCsv(Stream file, string? sheet, Func<Stream> createCsv, string? scratch, Action<long> written, CancellationToken cancellation);
}
