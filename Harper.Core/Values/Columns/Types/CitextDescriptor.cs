using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

/// <summary>A text that keeps its case, and is compared in lower case. The type of an extension has no fixed OID, so these are unused ones.</summary>
internal sealed class CitextDescriptor() : TypeDescriptor(TypeFamily.Citext, new(9000, 9001, "citext", null, -1, 'S', PgForm.Ranked))
{
    public override bool FitsIndex => false;

    /// <summary>As the C library does it. .NET alone leaves the dotted capital I as it is.</summary>
    public static string Lower(string text) => text.ToLowerInvariant().Replace('İ', 'i');

    public override bool HasOneForm(ColumnType type) => false;

    public override string RankOf(ColumnType type, string text) => Lower(text);
}
