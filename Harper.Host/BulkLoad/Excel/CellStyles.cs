using System.Globalization;
using System.Xml;
using Harper.Core.BulkLoad;

namespace Harper.Host.BulkLoad.Excel;

/// <summary>What the styles of a workbook say about the values of its cells.</summary>
internal sealed class CellStyles
{
    /// <summary>An export gives this style to the texts that stand for numbers with more digits than Excel keeps.</summary>
    public const string LongNumber = "Harper long number";

    private readonly List<(NumberFormat Format, string? Named)> _cells = [];
    private string? _longNumber;
    private bool _hasEmptyFill;

    /// <summary>The workbook is an export, so its texts are texts whatever they say.</summary>
    public bool IsExport => _longNumber is not null;

    public static CellStyles Read(XmlReader xml)
    {
        var (styles, formats, list) = (new CellStyles(), new Dictionary<int, NumberFormat>(), "");
        var (fills, inFills) = (0, 0);
        while (xml.Read())
        {
            if (xml.NodeType != XmlNodeType.Element) continue;
            if (xml.Depth == 1) list = xml.LocalName;
            else if (list == "fills") (fills, inFills) = xml.Depth == 2 ? (fills + 1, inFills) : (fills, inFills + 1);
            else if (list == "numFmts" && xml.LocalName == "numFmt") formats[IdOf(xml)] = NumberFormat.Of(xml.GetAttribute("formatCode") ?? "");
            else if (list == "cellStyles" && xml.GetAttribute("name") == LongNumber) styles._longNumber = xml.GetAttribute("xfId");
            else if (list == "cellXfs" && xml.LocalName == "xf")
                styles._cells.Add((formats.GetValueOrDefault(IdOf(xml)) ?? NumberFormat.BuiltIn(IdOf(xml)), xml.GetAttribute("xfId")));
        }
        styles._hasEmptyFill = fills == 1 && inFills == 0;
        return styles;
    }

    public NumberFormat FormatOf(int style) => (uint)style < _cells.Count ? _cells[style].Format : NumberFormat.General;

    /// <summary>Whether an export wrote the text for a number. Earlier exports have no such style, and are known by their one fill, which is empty.</summary>
    public bool IsLongNumber(int style, string text) => IsExport
        ? (uint)style < _cells.Count && _cells[style].Named == _longNumber && CellCoercion.IsJsonNumber(text)
        : _hasEmptyFill && text is { Length: 16 } and [not '0', ..]
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= CellCoercion.MaxExact;

    private static int IdOf(XmlReader element) => int.TryParse(element.GetAttribute("numFmtId"), CultureInfo.InvariantCulture, out var id) ? id : 0;
}
