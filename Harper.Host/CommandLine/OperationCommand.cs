using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Host.Configuration;

namespace Harper.Host.CommandLine;

/// <summary><c>harper OPERATION key=value ...</c>: runs any operation on a running node and shows the answer as YAML (R-CLI-01).</summary>
internal static class OperationCommand
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Fields that are texts in every operation, also when they look like numbers.</summary>
    private static readonly string[] Names =
    [
        "username", "role", "id", "database", "schema", "table", "attribute", "search_attribute", "primary_key", "hash_attribute", "project", "name", "status",
        "install_command",
    ];

    public static Task<int> RunAsync(
        string operation, string[] arguments, string? target, string? hint, TextWriter output, TextWriter errors, CancellationToken cancellation) =>
        CommandFailure.GuardAsync(
            async () =>
            {
                var (body, json, url) = Read(operation, arguments);
                var waits = JobWait.Take(body);
                CurrentFolder.AddTo(body);
                using var client = NodeClient.Connect(CommandTarget.Take(operation, body, target ?? url, Environment.GetEnvironmentVariable));
                var answer = await client.RunAsync(body, cancellation).ConfigureAwait(false);
                var problem = ClusterOutcome.ProblemOf(body, answer);
                await output.WriteLineAsync(json ? JsonSerializer.Serialize(answer, Indented) : ToYaml(ClusterOutcome.ForReader(answer, problem))).ConfigureAwait(false);
                if (waits) await JobWait.UntilEndAsync(client, answer, errors, cancellation).ConfigureAwait(false);
                return problem is null ? 0 : throw new CommandFailure(problem);
            },
            errors,
            hint);

    /// <summary>Values that can be read as JSON are JSON, except passwords and names. <c>json</c> and <c>target</c> are for the command itself.</summary>
    internal static (Dictionary<string, JsonElement> Body, bool Json, string? Target) Read(string operation, string[] arguments)
    {
        var body = new Dictionary<string, JsonElement> { ["operation"] = JsonSerializer.SerializeToElement(operation) };
        var json = false;
        string? target = null;
        foreach (var argument in arguments)
        {
            var equals = argument.IndexOf('=');
            if (equals <= 0) throw new CommandFailure($"'{argument}' is not of the form key=value");
            var (name, text) = (argument[..equals], argument[(equals + 1)..]);
            if (name == "json") json = text is "true" or "1";
            else if (name == "target") target = text;
            else body[name] = Value(text) is var value && Fits(name, value.ValueKind) ? value : JsonSerializer.SerializeToElement(text);
        }
        return (body, json, target);
    }

    private static bool Fits(string name, JsonValueKind kind) => name == "password"
        ? kind == JsonValueKind.String
        : kind is not (JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False) || !Names.Contains(name);

    private static JsonElement Value(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            return JsonSerializer.SerializeToElement(text);
        }
    }

    private static string ToYaml(JsonElement answer) => answer.ValueKind switch
    {
        JsonValueKind.Object => YamlText.Write((ConfigNode.Map)ConfigJson.FromJson(answer)).TrimEnd(),
        JsonValueKind.Array => YamlText.WriteAny(ConfigJson.FromJson(answer)).TrimEnd(),
        _ => answer.ToString(),
    };
}
