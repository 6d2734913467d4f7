using Harper.Core.Operations;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>The port to the reader of Excel workbooks (.xlsx).</summary>
internal interface IWorkbooks
{
    /// <summary>Writes a sheet as CSV in UTF-8, with commas and decimal points.</summary>
    /// <param name="createScratch">Makes a file in which the texts of a large workbook wait.</param>
    /// <param name="written">Is told the size of both files as they grow.</param>
    /// <returns>Null: the file is no workbook, and nothing was written.</returns>
    /// <exception cref="OperationError">400: the workbook is damaged, or has no such sheet.</exception>
    SavedSheet? SaveAsCsv(
        Stream file, SheetChoice sheet, Func<Stream> createCsv, Func<Stream> createScratch, Action<long> written, CancellationToken cancellation);
}

/// <param name="Name">Null: the first that is shown and has values.</param>
/// <param name="KeepsZeros">A number in a format such as <c>00000</c> becomes the text that the sheet shows.</param>
internal readonly record struct SheetChoice(string? Name, bool KeepsZeros)
{
    /// <summary>The caller has said so of the numbers in texts, so the others must be written in the same way.</summary>
    public bool HasDecimalCommas { get; init; }

    public char Separator => HasDecimalCommas ? ';' : ',';

    public static SheetChoice Parse(FieldCheck check) => new(check.Fields.Text("sheet"), check.Flag("leading_zeros") ?? false);
}

/// <param name="All">The names of all sheets of the workbook.</param>
/// <param name="Notes">In what the CSV differs from what the sheet shows.</param>
internal sealed record SavedSheet(string Name, IReadOnlyList<string> All, IReadOnlyList<string> Notes);
