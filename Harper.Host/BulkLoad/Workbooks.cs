using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Xml;
using Harper.Actors.Operations.BulkLoad;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;
using MiniExcelLibs;
using MiniExcelLibs.OpenXml;

namespace Harper.Host.BulkLoad;

/// <summary>Reads Excel workbooks row by row with MiniExcel. A formula gives the value that was saved with it.</summary>
internal sealed class Workbooks : IWorkbooks
{
    /// <summary>The most bytes of the parts that the library holds in memory, such as the styles.</summary>
    private const long MaxHeldBytes = 64 << 20;

    private static readonly TimeSpan From1900To1904 = TimeSpan.FromDays(1462);

    public IReadOnlyList<string>? SaveAsCsv(
        Stream file, string? sheet, Func<Stream> createCsv, string? scratch, Action<long> written, CancellationToken cancellation)
    {
        if (!IsWorkbook(file)) return null;
        try
        {
            var settings = new OpenXmlConfiguration
            {
                EnableConvertByteArray = false,
                TrimColumnNames = false,
                EnableSharedStringCache = scratch is not null,
                SharedStringCachePath = scratch,
            };
            var epoch = CountsFrom1904(file) ? From1900To1904 : TimeSpan.Zero;
            file.Position = 0;
            var sheets = file.GetSheetNames(settings);
            if (sheet is not null && !sheets.Contains(sheet))
                throw OperationError.Bad($"The workbook has no sheet '{sheet}'. It has {string.Join(", ", sheets.Select(name => $"'{name}'"))}");
            file.Position = 0;
            using var csv = new StreamWriter(createCsv(), new UTF8Encoding(false));
            var size = 0L;
            foreach (var row in file.Query(false, sheet ?? sheets[0], ExcelType.XLSX, "A1", settings).Cast<IDictionary<string, object?>>())
            {
                cancellation.ThrowIfCancellationRequested();
                var line = row.Values.All(cell => cell is null) ? "" : string.Join(',', row.Values.Select(cell => CellOf(cell, epoch)));
                csv.WriteLine(line);
                written(size += line.Length + 1);
            }
            return sheets;
        }
        catch (Exception failure) when (failure is not (OperationError or OperationCanceledException or OutOfMemoryException))
        {
            throw OperationError.Bad($"The workbook cannot be read: {failure.Message.TrimEnd('.')}. Save it anew, or as 'CSV UTF-8'");
        }
    }

    private static bool IsWorkbook(Stream file)
    {
        if (file.ReadByte() != 'P' || file.ReadByte() != 'K' || file.ReadByte() != 3) return false;
        try
        {
            using var zip = new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true);
            if (zip.GetEntry("xl/workbook.xml") is null) return false;
            return zip.Entries.FirstOrDefault(part =>
                part.Length > MaxHeldBytes && part.Name is "workbook.xml" or "styles.xml" or "workbook.xml.rels") is { } large
                ? throw OperationError.Bad($"The part {large.Name} of the workbook has more than {MaxHeldBytes >> 20} MiB: save the sheet as 'CSV UTF-8'")
                : true;
        }
        catch (InvalidDataException)
        {
            throw OperationError.Bad("The file begins like a workbook or a zip archive, but it is cut or damaged");
        }
    }

    /// <summary>Workbooks of older Macs count their days from 1904, which the library does not notice.</summary>
    private static bool CountsFrom1904(Stream file)
    {
        using var zip = new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true);
        using var workbook = XmlReader.Create(zip.GetEntry("xl/workbook.xml")!.Open(), new XmlReaderSettings { CloseInput = true });
        while (workbook.Read())
            if (workbook.LocalName == "workbookPr") return workbook.GetAttribute("date1904") is "1" or "true";
        return false;
    }

    /// <summary>Quotes mark the texts, so that the version 1.10 or the part (12) does not become a number.</summary>
    private static string CellOf(object? cell, TimeSpan epoch)
    {
        var text = cell switch
        {
            bool flag => flag ? "true" : "false",
            // Excel keeps a time of day as a time on the day before its first.
            DateTime time when time.Date == DateTime.FromOADate(0) => time.ToString("HH:mm:ss", CultureInfo.InvariantCulture),
            DateTime time => (time + epoch).ToString(time.TimeOfDay == default ? "yyyy-MM-dd" : "yyyy-MM-dd'T'HH:mm:ss.FFF", CultureInfo.InvariantCulture),
            _ => Convert.ToString(cell, CultureInfo.InvariantCulture) ?? "",
        };
        var isText = cell is not (bool or double) && text.Length > 0 && !CellCoercion.IsMissing(text) && !IsLongNumber(text);
        return isText || text.AsSpan().ContainsAny("\r\n") ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;
    }

    /// <summary>Excel keeps 15 digits, so an export writes a number of 16, such as a generated key, as a text.</summary>
    private static bool IsLongNumber(string text) =>
        text is { Length: 16 } and [not '0', ..] && long.TryParse(text, NumberStyles.None, null, out var number) && number <= CellCoercion.MaxExact;
}
