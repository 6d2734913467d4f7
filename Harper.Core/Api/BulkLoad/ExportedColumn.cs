namespace Harper.Core.BulkLoad;

/// <summary>Counts the values of one attribute of an export that a load would not give back as they are.</summary>
/// <param name="type">The declared type, or that of the elements of a declared list; null: none is known.</param>
internal sealed class ExportedColumn(string name, string? type)
{
    private bool _hasLookalikes;

    public string Name { get; } = name;

    /// <summary>Whether a load into a table like the exported one knows the type of the values.</summary>
    public bool IsTyped { get; } = type is not (null or "Any");

    public long Present { get; set; }

    public long Dates { get; set; }

    public long Binaries { get; set; }

    public long Blobs { get; set; }

    /// <summary>Blobs whose content is not in the export.</summary>
    public long LostBlobs { get; set; }

    /// <summary>Values that JSON has no form for, such as infinite numbers.</summary>
    public long Unwritable { get; set; }

    public long Texts { get; private set; }

    /// <summary>Texts that are JSON objects or lists.</summary>
    public long JsonTexts { get; private set; }

    /// <summary>Whether the values change when the file does not show that quotes mark texts.</summary>
    public bool NeedsQuotes => _hasLookalikes || (Texts > 0 && HasContainers && !IsTyped);

    public bool HasContainers { get; set; }

    /// <summary>A list as a key is read back as the text of its JSON.</summary>
    public bool HasListsAsKeys => HasContainers && type == "ID" && !IsList;

    public bool IsList { get; init; }

    public void AddText(string text)
    {
        Texts++;
        if (IsTyped) _hasLookalikes |= text == @"\N" || (type == "Bytes" && (text.Length == 0 || CellCoercion.IsNull(text)));
        else if (CellCoercion.IsContainer(text)) JsonTexts++;
        else if (!_hasLookalikes)
            _hasLookalikes = CellCoercion.IsFlag(text) || CellCoercion.IsNull(text) || CellCoercion.MarksOf(text, isDeclared: false) != NumberMarks.None;
    }
}
