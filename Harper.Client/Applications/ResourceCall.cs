using System.Text.Json;

namespace Harper.Client;

/// <summary>The request that a resource answers. A constructor may ask for it.</summary>
/// <param name="User">Null: the caller has not logged in.</param>
/// <param name="Header">Gives the value of a header of the request, or null.</param>
public sealed record ResourceCall(string? User, bool IsSuperUser, Func<string, string?> Header)
{
    /// <summary>The claims of the caller's API key or of its token from the provider, as an object; null: it has none.</summary>
    public JsonElement? Claims { get; init; }

    /// <summary>The status of the answer. Null: 200 for a value, 404 for null, 204 for a method without a result.</summary>
    public int? Status { get; set; }

    public IDictionary<string, string> ResponseHeaders { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
}
