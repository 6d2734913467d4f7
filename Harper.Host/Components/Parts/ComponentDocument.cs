using System.Text.Json;
using Harper.Core.Operations;
using Harper.Host.Configuration;
using YamlDotNet.Core;

namespace Harper.Host.Components.Parts;

/// <summary>Reads the JSON and YAML files of a component.</summary>
internal static class ComponentDocument
{
    private const int MaxBytes = 32 << 20;

    /// <exception cref="OperationError">400, with the file and the line.</exception>
    public static JsonElement Read(string folder, string file, List<string>? warnings = null)
    {
        var text = ReadText(folder, file);
        if (text.Contains('\uFFFD', StringComparison.Ordinal)) warnings?.Add($"{file}: has letters that are no UTF-8, and that were lost: save it as UTF-8");
        try
        {
            return file.EndsWith(".json", StringComparison.OrdinalIgnoreCase) ? JsonElement.Parse(text) : ConfigJson.ToElement(YamlText.Parse(text), hidesSecrets: false);
        }
        catch (JsonException failure)
        {
            throw OperationError.Bad($"{file}: line {failure.LineNumber + 1}: {failure.Message.Split(" LineNumber:")[0]}");
        }
        catch (YamlException failure)
        {
            throw OperationError.Bad($"{file}: line {failure.Start.Line}: {failure.Message}");
        }
    }

    public static string ReadText(string folder, string file) => new FileInfo(Path.Combine(folder, file)) is { Length: <= MaxBytes } found
        ? File.ReadAllText(found.FullName)
        : throw new OperationError(413, $"{file}: is larger than {MaxBytes >> 20} MiB");

    /// <summary>A member of an object; undefined if there is none, or if the value is no object.</summary>
    public static JsonElement Member(this JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var member) ? member : default;

    public static string? Text(this JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    /// <summary>One text, or the texts of a list.</summary>
    public static string[] Texts(this JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray().Select(Text).OfType<string>()] : value.Text() is { } text ? [text] : [];

    /// <summary>The members of a section, which may be left empty.</summary>
    /// <param name="place">The file and the section, for the error.</param>
    public static JsonProperty[] Members(this JsonElement value, string place) => value.ValueKind switch
    {
        JsonValueKind.Object => [.. value.EnumerateObject()],
        JsonValueKind.Null or JsonValueKind.Undefined => [],
        _ => throw OperationError.Bad($"{place}: must hold lines of the form 'name: value'"),
    };
}
