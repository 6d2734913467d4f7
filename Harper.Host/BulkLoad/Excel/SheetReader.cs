using System.Collections;
using System.Globalization;
using System.Xml;

namespace Harper.Host.BulkLoad.Excel;

/// <summary>Rows and columns count from 1.</summary>
internal readonly record struct CellPlace(int Row, int Column)
{
    private const int MaxColumn = 16_384, MaxRow = 1 << 24;

    /// <summary>Reads a place such as <c>B7</c>. What it does not name is taken from <paramref name="otherwise"/>.</summary>
    public static CellPlace Of(ReadOnlySpan<char> name, CellPlace otherwise)
    {
        var (row, column) = (0, 0);
        foreach (var letter in name)
        {
            if (char.IsAsciiLetter(letter) && row == 0) column = (column * 26) + (char.ToUpperInvariant(letter) - 'A' + 1);
            else if (char.IsAsciiDigit(letter)) row = (row * 10) + (letter - '0');
            else if (letter != '$') row = int.MaxValue;
            if (row > MaxRow || column > MaxColumn) throw new InvalidDataException($"'{name[..Math.Min(name.Length, 20)]}' is no place of a cell");
        }
        return new CellPlace(row == 0 ? otherwise.Row : row, column == 0 ? otherwise.Column : column);
    }

    public override string ToString()
    {
        var letters = "";
        for (var rest = Column; rest > 0; rest = (rest - 1) / 26) letters = (char)('A' + ((rest - 1) % 26)) + letters;
        return letters + Row.ToString(CultureInfo.InvariantCulture);
    }
}

/// <param name="Type">The attribute <c>t</c>; null: a number.</param>
/// <param name="LacksValue">The cell has a formula that no program has worked out.</param>
internal readonly record struct SheetCell(CellPlace Place, string? Type, int Style, string Value, bool LacksValue)
{
    public bool HasFormula { get; init; }
}

/// <summary>
/// Reads the cells of a sheet in the order of the file. A cell or row that does not name its place follows the one before it. The sheet's
/// <c>dimension</c> is only a hint, which many programs get wrong, so it is not read.
/// </summary>
internal sealed class SheetReader(Sheet sheet, CancellationToken cancellation)
{
    private const int MaxMerged = 1_000_000;

    /// <summary>The last cell of each merged range, by its first. Known when all cells were read.</summary>
    public Dictionary<CellPlace, CellPlace> Merged { get; } = [];

    /// <summary>Whether the row of the cell that was read last is hidden.</summary>
    public bool IsRowHidden { get; private set; }

    /// <summary>Known at the first cell.</summary>
    public BitArray HiddenColumns { get; } = new(BoundedRows.MaxColumns + 1);

    public IEnumerable<SheetCell> Cells()
    {
        using var part = new PartReader(sheet.Part!);
        var (xml, place, list) = (part.Xml, default(CellPlace), "");
        while (part.NextElement())
        {
            cancellation.ThrowIfCancellationRequested();
            if (xml.Depth == 1) list = xml.LocalName;
            switch (list, xml.LocalName)
            {
                case ("sheetData", "c"):
                    place = CellPlace.Of(xml.GetAttribute("r"), new CellPlace(Math.Max(place.Row, 1), place.Column + 1));
                    yield return ReadCell(part, place);
                    break;
                case ("sheetData", "row"):
                    place = CellPlace.Of(xml.GetAttribute("r"), new CellPlace(place.Row + 1, 0));
                    IsRowHidden = PartReader.IsSet(xml, "hidden");
                    break;
                case ("cols", "col") when PartReader.IsSet(xml, "hidden"):
                    for (var column = Math.Max(NumberIn(xml, "min"), 1); column <= Math.Min(NumberIn(xml, "max"), BoundedRows.MaxColumns); column++)
                        HiddenColumns[column] = true;
                    break;
                case ("mergeCells", "mergeCell") when xml.GetAttribute("ref")?.Split(':') is [var first, var last]:
                    Merged[CellPlace.Of(first, new CellPlace(1, 1))] = CellPlace.Of(last, new CellPlace(1, 1));
                    if (Merged.Count > MaxMerged) throw new InvalidDataException($"sheet '{sheet.Name}' has more than {MaxMerged} merged ranges");
                    break;
            }
        }
    }

    private static SheetCell ReadCell(PartReader part, CellPlace place)
    {
        var xml = part.Xml;
        var (type, style, depth) = (xml.GetAttribute("t"), NumberIn(xml, "s"), xml.Depth);
        if (xml.IsEmptyElement) return new SheetCell(place, type, style, "", LacksValue: false);
        var (value, hasFormula) = ((string?)null, false);
        while (part.NextWithin(depth))
        {
            if (xml.NodeType != XmlNodeType.Element || xml.Depth != depth + 1) continue;
            if (xml.LocalName == "f") hasFormula = true;
            else if (xml.LocalName == "is") (value, type) = (part.ReadText(isRich: true), "inlineStr");
            else if (xml.LocalName == "v") value ??= part.ReadText(isRich: false);
        }
        // A formula whose result is the empty text has an empty value too, but says that it is a text.
        return new SheetCell(place, type, style, value ?? "", hasFormula && (value is null || (value.Length == 0 && type is null or "n")))
        {
            HasFormula = hasFormula,
        };
    }

    private static int NumberIn(XmlReader element, string name) =>
        int.TryParse(element.GetAttribute(name), CultureInfo.InvariantCulture, out var number) ? number : 0;
}
