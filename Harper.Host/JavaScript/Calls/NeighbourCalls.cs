using System.Text.Json;
using Harper.Core.Operations;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript.Calls;

/// <summary>Lets code find and call the classes of the other applications in JavaScript (<c>neighbours.js</c>).</summary>
internal sealed class NeighbourCalls(string component, ScriptServices services, ScriptValues values) : IHostCalls
{
    private IEnumerable<ScriptResource> Classes =>
        services.Applications().OfType<ScriptApplication>().Where(other => other.Component != component).SelectMany(other => other.Resources).Cast<ScriptResource>()
            .Where(resource => resource.Export.Name is not null).DistinctBy(resource => resource.Path);

    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["neighbours"] = (in _) => JsonSerializer.Serialize(Classes.Select(resource => resource.Export), JsonSerializerOptions.Web);
        host["askNeighbour"] = (in a) => AskAsync(a.GetString(0), a.GetString(1), a.TextOrNull(2));
    }

    private async Task<object?> AskAsync(string path, string question, string? asker)
    {
        var asked = Classes.FirstOrDefault(resource => resource.Path == path) ?? throw OperationError.NotFound($"/{path} is no longer served");
        return values.ToScript((await asked.AnswerNeighbourAsync(values.FromScript(question), asker).ConfigureAwait(false)).Span);
    }
}
