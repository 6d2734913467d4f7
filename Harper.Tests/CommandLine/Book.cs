using System.IO.Compression;
using System.Text;

namespace Harper.Tests.CommandLine;

/// <summary>A workbook from pieces of XML, for the forms that the standard allows and only some programs write.</summary>
internal sealed record Book(params (string Name, string? Xml, bool IsHidden)[] Sheets)
{
    public Book(string rows, string before = "", string after = "")
        : this(("one", $"{before}<sheetData>{rows}</sheetData>{after}", false))
    {
    }

    /// <summary>A code, or the number of a built-in format. The first is that of the style 1.</summary>
    public string[] Formats { get; init; } = [];

    public string Texts { get; init; } = "";

    public string Fills { get; init; } = "";

    public bool CountsFrom1904 { get; init; }

    public bool IsUncalculated { get; init; }

    public bool IsStrict { get; init; }

    /// <summary>Rows with cells that name their places. A word is a text, and a cell that begins with <c>&lt;</c> stays as it is.</summary>
    public static string Rows(params string[] rows) => string.Concat(rows.Select((row, i) =>
        $"<row r=\"{i + 1}\">{string.Concat(row.Split('|').Select((cell, j) => Cell(cell, $"{(char)('A' + j)}{i + 1}")))}</row>"));

    public static string Text(string text) => $"<c t=\"inlineStr\"><is><t>{text}</t></is></c>";

    public byte[] ToBytes()
    {
        var main = IsStrict ? "http://purl.oclc.org/ooxml/spreadsheetml/main" : "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
        var related = IsStrict
            ? "http://purl.oclc.org/ooxml/officeDocument/relationships"
            : "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
        using var bytes = new MemoryStream();
        using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create))
        {
            void Add(string path, string xml)
            {
                using var part = zip.CreateEntry(path, CompressionLevel.Fastest).Open();
                part.Write(Encoding.UTF8.GetBytes(xml));
            }
            void AddMain(string path, string root, string xml)
            {
                var whole = $"<{root} xmlns{(IsStrict ? ":x" : "")}=\"{main}\" xmlns:r=\"{related}\">{xml}</{root}>";
                Add(path, IsStrict ? whole.Replace("<", "<x:", StringComparison.Ordinal).Replace("<x:/", "</x:", StringComparison.Ordinal) : whole);
            }
            void Relate(string path, IEnumerable<(string Kind, string Target)> parts) => Add(path,
                "<Relationships xmlns=\"http://schemas.openxmlformats.org/package/2006/relationships\">"
                + string.Concat(parts.Select((part, i) => $"<Relationship Id=\"r{i}\" Type=\"{related}/{part.Kind}\" Target=\"{part.Target}\"/>"))
                + "</Relationships>");

            var sheets = Sheets.Select((sheet, i) => sheet.Xml is null
                ? (Kind: "chartsheet", Target: $"chartsheets/sheet{i}.xml")
                : (Kind: "worksheet", Target: $"worksheets/sheet{i}.xml")).ToList();
            Relate("_rels/.rels", [("officeDocument", "xl/workbook.xml")]);
            Relate("xl/_rels/workbook.xml.rels", [.. sheets, ("styles", "styles.xml"), ("sharedStrings", "/xl/sharedStrings.xml")]);
            var listed = Sheets.Select((sheet, i) =>
                $"<sheet name=\"{sheet.Name}\" sheetId=\"{i + 1}\" state=\"{(sheet.IsHidden ? "hidden" : "visible")}\" r:id=\"r{i}\"/>");
            AddMain("xl/workbook.xml", "workbook", $"<workbookPr date1904=\"{(CountsFrom1904 ? 1 : 0)}\"/><sheets>{string.Concat(listed)}</sheets>"
                + (IsUncalculated ? "<calcPr fullCalcOnLoad=\"1\"/>" : ""));
            foreach (var (sheet, (kind, target)) in Sheets.Zip(sheets)) AddMain("xl/" + target, kind, sheet.Xml ?? "");
            var codes = Formats.Select((code, i) => $"<numFmt numFmtId=\"{164 + i}\" formatCode='{code}'/>");
            var styles = Formats.Select((code, i) => $"<xf numFmtId=\"{(code is [>= '1' and <= '9', ..] ? code : $"{164 + i}")}\"/>");
            AddMain("xl/styles.xml", "styleSheet",
                $"<numFmts>{string.Concat(codes)}</numFmts>{Fills}<cellXfs><xf numFmtId=\"0\"/>{string.Concat(styles)}</cellXfs>");
            AddMain("xl/sharedStrings.xml", "sst", Texts);
        }
        return bytes.ToArray();
    }

    private static string Cell(string cell, string place) => cell.Length == 0 ? ""
        : (cell[0] == '<' ? cell : char.IsAsciiDigit(cell[0]) ? $"<c><v>{cell}</v></c>" : Text(cell)).Insert(2, $" r=\"{place}\"");
}
