using System.Text.Json;
using static Harper.Host.Components.Parts.ComponentManifest;

namespace Harper.Host.Components.Parts;

/// <summary>Names the options of a config.yaml that have no effect as they are written.</summary>
internal static class IneffectiveOptions
{
    private static readonly string[] Switches = ["rest", "REST", "graphql"];
    private static readonly (string Part, string Option)[] Flags = [(Static, "index"), (Static, "fallthrough"), (Variables, "override")];
    private static readonly string[] Paths = ["urlPath", "path", "root"];

    public static IEnumerable<string> In(ComponentManifest manifest)
    {
        foreach (var part in Switches)
        {
            var value = manifest.Options(part);
            if (value.ValueKind == JsonValueKind.Object)
            {
                // Options such as webSocket and lastModified are always on here.
                foreach (var option in value.EnumerateObject().Where(option => option.Value.ValueKind != JsonValueKind.True))
                    yield return $"{FileName}: '{part}.{option.Name}' is not served by this node";
            }
            else if (!IsFlag(value)) yield return $"{FileName}: '{part}' is on: only false turns it off";
        }

        foreach (var (part, option) in Flags.Where(flag => !IsFlag(manifest.Options(flag.Part).Member(flag.Option))))
            yield return $"{FileName}: '{part}.{option}' has no effect: it must be true or false";
        var site = manifest.Options(Static);
        foreach (var option in Paths.Where(option => IsGiven(site.Member(option)) && site.Member(option).Text() is null))
            yield return $"{FileName}: '{Static}.{option}' has no effect: it must be a text, so put it into quotes";
        if (IsGiven(site.Member("notFound")) && site.Member("fallthrough").ValueKind != JsonValueKind.False)
            yield return $"{FileName}: '{Static}.notFound' has no effect without 'fallthrough: false'";
    }

    private static bool IsGiven(JsonElement value) => value.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    private static bool IsFlag(JsonElement value) => !IsGiven(value) || value.ValueKind is JsonValueKind.True or JsonValueKind.False;
}
