using System.Text.Json;
using Harper.Core.Operations.Manual;
using Harper.Core.Permissions;

namespace Harper.Actors.Operations.Information;

/// <summary><c>describe_operation</c>: the page of a row of the catalogue, or the list of all.</summary>
/// <param name="catalog">Gives the catalogue, of which this family is a part.</param>
internal sealed class ManualOperation(Func<OperationCatalog> catalog) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
        [OperationEntry.OfRole("describe_operation", call => call.Fields.Text("name"), _ => AccessDemand.Nothing, (name, _, _) => new(Answer(name)))];

    private OperationAnswer Answer(string? name) => OperationAnswer.Json(name is null
        ? JsonSerializer.SerializeToElement(catalog().Entries.OrderBy(entry => entry.Name, StringComparer.Ordinal)
            .Select(entry => new { name = entry.Name, summary = entry.Page?.Summary }))
        : JsonSerializer.SerializeToElement(catalog().Find(name).Page is { } page ? Describe(page) : new { name }));

    /// <summary>A page as it is written in JSON.</summary>
    public static object Describe(OperationPage page) => new
    {
        name = page.Name,
        aliases = page.Aliases,
        subject = page.Subject,
        summary = page.Summary,
        fields = page.Fields.Select(field => new { name = field.Name, kind = field.Kind, required = field.IsRequired, meaning = field.Meaning }),
        example = JsonElement.Parse(page.Example),
    };
}
