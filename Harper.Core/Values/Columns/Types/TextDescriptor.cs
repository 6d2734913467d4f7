using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

/// <summary>text, varchar and char. A char is stored without its padding.</summary>
internal sealed class TextDescriptor(TypeFamily family, TypeEntry entry) : TypeDescriptor(family, entry)
{
    public static IEnumerable<TextDescriptor> All =>
    [
        new(TypeFamily.Text, new(25, 1009, "text", null, -1, 'S', PgForm.Text)),
        new(TypeFamily.Varchar, new(1043, 1015, "varchar", "character varying", -1, 'S', PgForm.Text)),
        new(TypeFamily.Char, new(1042, 1014, "bpchar", "character", -1, 'S', PgForm.Text)),
    ];

    public override string? CastName => IsPadded ? "a padded text" : null;

    public override bool FitsIndex => false;

    private bool IsPadded => Family == TypeFamily.Char;

    /// <summary>Cuts off the blanks beyond so many characters, as SQL does. Null: more than blanks lie beyond.</summary>
    public static string? Within(string text, int most)
    {
        if (text.Length <= most) return text;
        var excess = Math.Max(0, text.EnumerateRunes().Count() - most);
        return text.AsSpan(text.Length - excess).ContainsAnyExcept(' ') ? null : text[..^excess];
    }

    public override bool Narrows(ColumnType type) => IsPadded || type.Size is not null;

    public override string NameOf(ColumnType type) => IsPadded && type.Size is null ? Entry.Name : base.NameOf(type);

    public override string Wanted(ColumnType type) => type.Size is { } most ? $"a string of at most {most} characters" : "a string";

    public override string? Normalize(ColumnType type, string text)
    {
        var fitting = Within(text, type.Size ?? int.MaxValue);
        return IsPadded ? fitting?.TrimEnd(' ') : fitting;
    }
}
