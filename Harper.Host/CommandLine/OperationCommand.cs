using System.Text.Json;
using Harper.Core.Operations.Manual;
using Harper.Host.Components.Parts;
using Harper.Host.Configuration;

namespace Harper.Host.CommandLine;

/// <summary><c>harper OPERATION key=value ...</c>: runs any operation on a running node and shows the answer as YAML (R-CLI-01).</summary>
internal static class OperationCommand
{
    public static Task<int> RunAsync(
        string operation, string[] arguments, string? target, string? hint, TextWriter output, TextWriter errors, CancellationToken cancellation) =>
        CommandFailure.GuardAsync(
            async () =>
            {
                var read = Read(operation, arguments);
                var body = read.Body;
                foreach (var warning in read.Warnings) await errors.WriteLineAsync(warning).ConfigureAwait(false);
                // An operation may have a field of the same name.
                var waits = OperationManual.Find(operation)?.Find("wait") is not null || JobWait.Take(body);
                CurrentFolder.AddTo(body, read.Folder);
                using var client = NodeClient.Connect(
                    CommandTarget.Take(operation, body, target ?? read.Target, Environment.GetEnvironmentVariable, read.HasUserOption));
                if (operation is "get_backup" or "get_deployment_payload" or "export_records")
                    return await SaveAsync(client, body, cancellation).ConfigureAwait(false);
                var answer = await CallAsync(client, operation, body, cancellation).ConfigureAwait(false);
                var problem = ClusterOutcome.ProblemOf(body, answer);
                await output.WriteLineAsync(read.Json ? Terminal.Json(answer) : ToYaml(ClusterOutcome.ForReader(answer, problem))).ConfigureAwait(false);
                if (ClusterOutcome.NoteOn(body, answer) is { } note) await errors.WriteLineAsync(note).ConfigureAwait(false);
                if (waits) await JobWait.UntilEndAsync(client, answer, errors, cancellation).ConfigureAwait(false);
                if (operation == "alter_user" && answer.Member("skipped_hashes").Texts() is [var nobody]) problem ??= $"there is no user {nobody}";
                return problem is null ? 0 : throw new CommandFailure(problem);
            },
            errors,
            hint);

    internal static OperationArguments Read(string operation, string[] arguments) => new(operation, arguments, Console.OpenStandardInput);

    internal static string ToYaml(JsonElement answer) => answer.ValueKind switch
    {
        JsonValueKind.Object => YamlText.Write((ConfigNode.Map)ConfigJson.FromJson(answer)).TrimEnd(),
        JsonValueKind.Array => YamlText.WriteAny(ConfigJson.FromJson(answer)).TrimEnd(),
        _ => Terminal.Printable(answer.ToString()),
    };

    /// <summary>The node's texts are those that programs know, so what helps only a person is added here.</summary>
    private static async Task<JsonElement> CallAsync(NodeClient client, string operation, Dictionary<string, JsonElement> body, CancellationToken cancellation)
    {
        try
        {
            return await client.RunAsync(body, cancellation).ConfigureAwait(false);
        }
        catch (CommandFailure failure) when (operation == "add_node" && failure.Message.Contains("self-signed", StringComparison.Ordinal))
        {
            throw new CommandFailure($"{failure.Message}. Run harper token on a member, and harper add_node join_token=TOKEN on the new node");
        }
        catch (CommandFailure failure) when (failure.Status == 400 && OperationManual.Find(operation) is { } page
            && page.Fields.Any(field => field.IsRequired && !body.ContainsKey(field.Name)))
        {
            throw new CommandFailure($"{failure.Message.TrimEnd('.')}. harper help {operation} shows its fields");
        }
    }

    private static async Task<int> SaveAsync(NodeClient client, Dictionary<string, JsonElement> body, CancellationToken cancellation)
    {
        if (!Console.IsOutputRedirected) throw new CommandFailure($"{body["operation"]} answers with a file: add > FILE to save it");
        var file = Console.OpenStandardOutput();
        await using (file.ConfigureAwait(false)) await client.DownloadAsync(body, file, cancellation).ConfigureAwait(false);
        return 0;
    }
}
