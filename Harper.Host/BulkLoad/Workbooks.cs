using System.IO.Compression;
using System.Text;
using System.Xml;
using Harper.Actors.Operations.BulkLoad;
using Harper.Core.Operations;
using Harper.Host.BulkLoad.Excel;

namespace Harper.Host.BulkLoad;

/// <summary>Chooses the sheet of an Excel workbook, and saves it as CSV.</summary>
internal sealed class Workbooks : IWorkbooks
{
    public SavedSheet? SaveAsCsv(
        Stream file, SheetChoice sheet, Func<Stream> createCsv, Func<Stream> createScratch, Action<long> written, CancellationToken cancellation)
    {
        using var zip = Open(file);
        try
        {
            if (zip is null || WorkbookParts.Read(zip) is not { } book) return null;
            var (chosen, passed) = sheet.Name is null ? First(book, cancellation) : (Named(book, sheet.Name), null);
            using var texts = SharedTexts.Read(book, createScratch, written, cancellation);
            using var csv = new StreamWriter(createCsv(), new UTF8Encoding(false));
            var notes = new SheetAsCsv(book, chosen, texts, cancellation) { Choice = sheet }.Write(csv, size => written(texts.Spooled + size));
            return new SavedSheet(chosen.Name, [.. book.Sheets.Select(one => one.Name)], [.. notes.Prepend(passed).OfType<string>()]);
        }
        catch (Exception failure) when (failure is XmlException or InvalidDataException or FormatException or OverflowException or NotSupportedException)
        {
            throw OperationError.Bad($"The workbook cannot be read: {failure.Message.TrimEnd('.')}. Save it anew, or as 'CSV UTF-8'");
        }
    }

    private static ZipArchive? Open(Stream file)
    {
        if (file.ReadByte() != 'P' || file.ReadByte() != 'K' || file.ReadByte() != 3) return null;
        try
        {
            return new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true);
        }
        catch (InvalidDataException)
        {
            throw OperationError.Bad("The file begins like a workbook or a zip archive, but it is cut or damaged");
        }
    }

    private static Sheet Named(WorkbookParts book, string name) => book.Sheets.Find(one => one.Name == name) switch
    {
        null => throw OperationError.Bad($"The workbook has no sheet '{name}'. It has {Listed(book)}"),
        { Part: null } => throw OperationError.Bad($"Sheet '{name}' is a chart, and has no cells. The workbook has {Listed(book)}"),
        var sheet => sheet,
    };

    /// <summary>The first sheet that is shown and has values, or else the first hidden one that has.</summary>
    private static (Sheet Sheet, string? Note) First(WorkbookParts book, CancellationToken cancellation)
    {
        var chosen = book.Sheets.OrderBy(sheet => sheet.IsHidden).FirstOrDefault(HasValues)
            ?? throw OperationError.Bad($"No sheet of the workbook has a value. It has {Listed(book)}");
        if (chosen.IsHidden) return (chosen, $"The hidden sheet '{chosen.Name}' was read, because no other has a value");
        if (chosen == book.Sheets[0]) return (chosen, null);
        var why = book.Sheets[0].Part is null ? "a chart" : book.Sheets[0].IsHidden ? "hidden" : "empty";
        return (chosen, $"Sheet '{chosen.Name}' was read, because the first is {why}: 'sheet' chooses another");

        bool HasValues(Sheet sheet) =>
            sheet.Part is not null && new SheetReader(sheet, cancellation).Cells().Any(cell => cell.Value.Length > 0 || cell.LacksValue);
    }

    private static string Listed(WorkbookParts book) => string.Join(", ", book.Sheets.Select(sheet => $"'{sheet.Name}'"));
}
