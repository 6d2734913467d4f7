using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Harper.Host.Http.ContentTypes;

/// <summary>How one answer or export is written as CSV.</summary>
/// <param name="IsGuarded">Texts that a spreadsheet would run get a <see cref="Core.BulkLoad.FormulaGuard"/>.</param>
/// <param name="Folder">Where rows wait until all columns are known; null: in memory.</param>
/// <param name="Columns"><inheritdoc cref="Actors.Operations.OperationAnswer.Columns" path="/summary"/></param>
internal sealed record CsvStyle(bool IsGuarded, string? Folder = null, IReadOnlyList<string>? Columns = null)
{
    /// <summary>What the parameter <c>formula-guard</c> of <c>text/csv</c> says in <c>Accept</c> or <c>Content-Type</c>; null: nothing.</summary>
    public static bool? GuardIn(StringValues header)
    {
        if (!MediaTypeHeaderValue.TryParseList(header!, out var types)) return null;
        var parameters = types.FirstOrDefault(type => type.MediaType.Equals("text/csv", StringComparison.OrdinalIgnoreCase))?.Parameters;
        var given = NameValueHeaderValue.Find(parameters, "formula-guard");
        return given is not null && bool.TryParse(given.GetUnescapedValue().AsSpan(), out var isOn) ? isOn : null;
    }
}
