using System.IO.Compression;
using System.Xml;
using Harper.Core.Operations;

namespace Harper.Host.BulkLoad.Excel;

/// <param name="Part">Null: the sheet has no cells, as a chart.</param>
internal sealed record Sheet(string Name, ZipArchiveEntry? Part, bool IsHidden);

/// <summary>
/// Finds the parts of a workbook by their relations (ECMA-376, part 2). Elements are known by their local names, so that the strict and the transitional
/// form are read alike, with any prefix.
/// </summary>
internal sealed class WorkbookParts
{
    /// <summary>The most bytes of a part whose content stays in memory, such as the styles.</summary>
    private const long MaxHeldBytes = 64 << 20;

    private readonly ZipArchive _zip;

    private WorkbookParts(ZipArchive zip) => _zip = zip;

    public List<Sheet> Sheets { get; } = [];

    /// <summary>The program that wrote the file leaves its formulas to the one that opens it.</summary>
    public bool IsUncalculated { get; private set; }

    public bool CountsFrom1904 { get; private set; }

    public ZipArchiveEntry? Texts { get; private set; }

    public CellStyles Styles { get; private set; } = new();

    /// <summary>Null: the archive is no workbook.</summary>
    public static WorkbookParts? Read(ZipArchive zip)
    {
        var book = new WorkbookParts(zip);
        var main = book.RelationsOf("").Values.FirstOrDefault(related => related.Kind == "officeDocument").Part
            ?? book.Find("xl/workbook.xml") ?? book.Find("xl/workbook.bin");
        if (main?.Name.EndsWith(".bin", StringComparison.OrdinalIgnoreCase) == true)
            throw OperationError.Bad("The file is a binary Excel workbook (.xlsb), which cannot be loaded: save it as .xlsx, or as 'CSV UTF-8'");
        return main is not null && book.ReadMain(main) ? book : null;
    }

    private static XmlReader OpenHeld(ZipArchiveEntry part) => part.Length > MaxHeldBytes
        ? throw OperationError.Bad($"The part {part.Name} of the workbook has more than {MaxHeldBytes >> 20} MiB: save the sheet as 'CSV UTF-8'")
        : new PartReader(part).Xml;

    /// <summary>The attribute <c>id</c> of a sheet has a prefix, and another namespace in each form of the standard.</summary>
    private static string RelationOf(XmlReader sheet)
    {
        while (sheet.MoveToNextAttribute())
            if (sheet.LocalName == "id") return sheet.Value;
        return "";
    }

    private bool ReadMain(ZipArchiveEntry main)
    {
        using var xml = OpenHeld(main);
        if (xml.MoveToContent() != XmlNodeType.Element || xml.LocalName != "workbook") return false;
        var (space, related) = (xml.NamespaceURI, RelationsOf(main.FullName.Replace('\\', '/')));
        while (xml.Read())
        {
            if (xml.NodeType != XmlNodeType.Element || xml.NamespaceURI != space) continue;
            if (xml.LocalName == "workbookPr") CountsFrom1904 = PartReader.IsSet(xml, "date1904");
            if (xml.LocalName == "calcPr") IsUncalculated = PartReader.IsSet(xml, "fullCalcOnLoad");
            if (xml.LocalName != "sheet") continue;
            var (name, isHidden) = (EscapedText.Read(xml.GetAttribute("name") ?? ""), xml.GetAttribute("state") is "hidden" or "veryHidden");
            var (kind, part) = related.GetValueOrDefault(RelationOf(xml));
            if (part is null && kind is null or "worksheet" && !isHidden) throw new InvalidDataException($"the file lacks its sheet '{name}'");
            Sheets.Add(new Sheet(name, kind == "worksheet" ? part : null, isHidden));
        }
        Texts = related.Values.FirstOrDefault(one => one.Kind == "sharedStrings").Part ?? Find("xl/sharedStrings.xml");
        if ((related.Values.FirstOrDefault(one => one.Kind == "styles").Part ?? Find("xl/styles.xml")) is not { } styles) return true;
        using var formats = OpenHeld(styles);
        Styles = CellStyles.Read(formats);
        return true;
    }

    /// <param name="path">Of a part; empty: the package itself.</param>
    private Dictionary<string, (string? Kind, ZipArchiveEntry? Part)> RelationsOf(string path)
    {
        var found = new Dictionary<string, (string?, ZipArchiveEntry?)>();
        var folder = path[..(path.LastIndexOf('/') + 1)];
        if (Find($"{folder}_rels/{path[folder.Length..]}.rels") is not { } relations) return found;
        using var xml = OpenHeld(relations);
        while (xml.Read())
        {
            if (xml.NodeType != XmlNodeType.Element || xml.GetAttribute("Target") is not { } target) continue;
            var isInside = Uri.TryCreate(new Uri($"http://package/{folder.TrimStart('/')}"), target.Replace('\\', '/'), out var place);
            var part = isInside ? Find(Uri.UnescapeDataString(place!.AbsolutePath).TrimStart('/')) : null;
            found[xml.GetAttribute("Id") ?? ""] = (xml.GetAttribute("Type")?.Split('/')[^1], part);
        }
        return found;
    }

    /// <summary>The case of a part's name does not count, and some programs write the separators of Windows.</summary>
    private ZipArchiveEntry? Find(string path) => _zip.GetEntry(path)
        ?? _zip.Entries.FirstOrDefault(part => part.FullName.Replace('\\', '/').TrimStart('/').Equals(path, StringComparison.OrdinalIgnoreCase));
}
