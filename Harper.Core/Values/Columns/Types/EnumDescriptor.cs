using System.Globalization;
using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

/// <summary>Describes all enums. Each has its name and labels in its <see cref="ColumnType"/>, and gets its OID from the catalog.</summary>
internal sealed class EnumDescriptor() : TypeDescriptor(TypeFamily.Enum, new(0, 0, "enum", null, 4, 'E', PgForm.Ranked))
{
    public override string NameOf(ColumnType type) => type.EnumName;

    public override string Wanted(ColumnType type) => $"one of {string.Join(", ", type.Labels.Take(20))}";

    public override string? Normalize(ColumnType type, string text) => type.Labels.Contains(text) ? text : null;

    public override (string Least, string Most)? RangeOfEquals(ColumnType type, string text) => (text, text);

    public override string? RankOf(ColumnType type, string text) =>
        type.Labels.IndexOf(text) is >= 0 and var place ? place.ToString("D6", CultureInfo.InvariantCulture) : null;
}
