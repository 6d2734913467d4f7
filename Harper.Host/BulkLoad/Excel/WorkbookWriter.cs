using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Xml;

namespace Harper.Host.BulkLoad.Excel;

/// <summary>Writes a workbook of one sheet, row by row, in the smallest form that the standard and the common readers take.</summary>
internal sealed class WorkbookWriter : IDisposable
{
    /// <summary>Excel keeps 15 digits of a number.</summary>
    private const double LargestExact = 1e15;

    private const string Main = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
    private const string Package = "http://schemas.openxmlformats.org/package/2006";
    private const string Related = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    private const string Kind = "application/vnd.openxmlformats-officedocument.spreadsheetml";

    private static readonly (string Name, string Xml)[] FixedParts =
    [
        ("[Content_Types].xml", $"""
            <Types xmlns="{Package}/content-types">
            <Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>
            <Default Extension="xml" ContentType="application/xml"/>
            <Override PartName="/xl/workbook.xml" ContentType="{Kind}.sheet.main+xml"/>
            <Override PartName="/xl/styles.xml" ContentType="{Kind}.styles+xml"/>
            <Override PartName="/xl/worksheets/sheet1.xml" ContentType="{Kind}.worksheet+xml"/>
            </Types>
            """),
        ("_rels/.rels", $"""
            <Relationships xmlns="{Package}/relationships"><Relationship Id="rId1" Type="{Related}/officeDocument" Target="xl/workbook.xml"/></Relationships>
            """),
        ("xl/_rels/workbook.xml.rels", $"""
            <Relationships xmlns="{Package}/relationships">
            <Relationship Id="rId1" Type="{Related}/worksheet" Target="worksheets/sheet1.xml"/>
            <Relationship Id="rId2" Type="{Related}/styles" Target="styles.xml"/>
            </Relationships>
            """),
        ("xl/workbook.xml", $"""<workbook xmlns="{Main}" xmlns:r="{Related}"><sheets><sheet name="Sheet1" sheetId="1" r:id="rId1"/></sheets></workbook>"""),
        ("xl/styles.xml", $"""
            <styleSheet xmlns="{Main}">
            <fonts count="1"><font><sz val="11"/><name val="Calibri"/></font></fonts>
            <fills count="2"><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>
            <borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>
            <cellStyleXfs count="2">
            <xf numFmtId="0" fontId="0" fillId="0" borderId="0"/><xf numFmtId="49" fontId="0" fillId="0" borderId="0"/>
            </cellStyleXfs>
            <cellXfs count="2">
            <xf numFmtId="0" fontId="0" fillId="0" borderId="0" xfId="0"/><xf numFmtId="49" fontId="0" fillId="0" borderId="0" xfId="1"/>
            </cellXfs>
            <cellStyles count="2"><cellStyle name="Normal" xfId="0" builtinId="0"/><cellStyle name="{CellStyles.LongNumber}" xfId="1"/></cellStyles>
            </styleSheet>
            """),
    ];

    // A reader of XML would turn a plain carriage return into a line feed.
    private static readonly XmlWriterSettings Settings = new()
    {
        CloseOutput = true,
        Encoding = new UTF8Encoding(false),
        NewLineHandling = NewLineHandling.Entitize,
    };

    private readonly ZipArchive _zip;
    private readonly XmlWriter _sheet;
    private int _row;

    /// <param name="records">How many rows will follow the header.</param>
    public WorkbookWriter(Stream to, IReadOnlyCollection<string> names, int records)
    {
        _zip = new ZipArchive(to, ZipArchiveMode.Create, leaveOpen: true);
        foreach (var (name, xml) in FixedParts)
        {
            using var part = _zip.CreateEntry(name).Open();
            part.Write(Encoding.UTF8.GetBytes("""<?xml version="1.0" encoding="UTF-8" standalone="yes"?>""" + xml.ReplaceLineEndings("")));
        }
        _sheet = XmlWriter.Create(_zip.CreateEntry("xl/worksheets/sheet1.xml").Open(), Settings);
        _sheet.WriteStartElement("worksheet", Main);
        _sheet.WriteStartElement("dimension");
        _sheet.WriteAttributeString("ref", $"A1:{new CellPlace(records + 1, Math.Max(names.Count, 1))}");
        _sheet.WriteEndElement();
        _sheet.WriteStartElement("sheetData");
        WriteRow([.. names.Select(name => JsonSerializer.SerializeToElement(name))]);
    }

    /// <summary>The text as which a value stands in its cell; null: the cell is a number or a boolean, or empty.</summary>
    public static string? TextOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Undefined or JsonValueKind.Null or JsonValueKind.True or JsonValueKind.False => null,
        JsonValueKind.Number when Math.Abs(value.GetDouble()) < LargestExact => null,
        JsonValueKind.String => value.GetString(),
        _ => value.GetRawText(),
    };

    public void WriteRow(ReadOnlySpan<JsonElement> values)
    {
        _sheet.WriteStartElement("row");
        _sheet.WriteAttributeString("r", (++_row).ToString(CultureInfo.InvariantCulture));
        for (var i = 0; i < values.Length; i++)
            if (values[i].ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null)) WriteCell(new CellPlace(_row, i + 1), values[i]);
        _sheet.WriteEndElement();
    }

    /// <summary>Closes the open elements, and completes the archive.</summary>
    public void Dispose()
    {
        _sheet.Dispose();
        _zip.Dispose();
    }

    private void WriteCell(CellPlace place, JsonElement value)
    {
        _sheet.WriteStartElement("c");
        _sheet.WriteAttributeString("r", place.ToString());
        if (TextOf(value) is { } text)
        {
            if (value.ValueKind == JsonValueKind.Number) _sheet.WriteAttributeString("s", "1");
            _sheet.WriteAttributeString("t", "inlineStr");
            _sheet.WriteStartElement("is");
            _sheet.WriteStartElement("t");
            if (text.AsSpan().Trim().Length != text.Length) _sheet.WriteAttributeString("xml", "space", null, "preserve");
            _sheet.WriteString(EscapedText.Write(text));
            _sheet.WriteEndElement();
            _sheet.WriteEndElement();
        }
        else if (value.ValueKind == JsonValueKind.Number) _sheet.WriteElementString("v", value.GetRawText());
        else
        {
            _sheet.WriteAttributeString("t", "b");
            _sheet.WriteElementString("v", value.GetBoolean() ? "1" : "0");
        }
        _sheet.WriteEndElement();
    }
}
