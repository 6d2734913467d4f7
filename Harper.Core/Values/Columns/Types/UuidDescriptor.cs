using System.Text.RegularExpressions;
using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

internal sealed partial class UuidDescriptor() : TypeDescriptor(TypeFamily.Uuid, new(2950, 2951, "uuid", null, 16, 'U', PgForm.Uuid))
{
    public override string OpenApiFormat => "uuid";

    public override string CastName => "a UUID";

    public override string Wanted(ColumnType type) => "a UUID";

    public override string? Normalize(ColumnType type, string text) => Guid.TryParse(text, out var id) ? id.ToString() : null;

    public override byte[] Send(string stored) => Convert.FromHexString(stored.Replace("-", "", StringComparison.Ordinal));

    public override string? Receive(ReadOnlySpan<byte> bytes) => bytes.Length == Entry.Length ? Convert.ToHexString(bytes) : null;

    public override string? Input(ColumnType type, string text)
    {
        var digits = text.Trim();
        if (digits is ['{', .., '}'] or ['(', .., ')']) digits = digits[1..^1];
        if (!UuidDigits().IsMatch(digits)) return null;
        return Guid.ParseExact(digits.Replace("-", "", StringComparison.Ordinal), "N").ToString();
    }

    [GeneratedRegex(@"\A[0-9A-Fa-f]{4}(?:-?[0-9A-Fa-f]{4}){7}\z")]
    private static partial Regex UuidDigits();
}
