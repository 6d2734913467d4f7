using Harper.Host.Components.Parts;
using Harper.Host.Configuration;
using Harper.Host.Logging;
using Harper.Host.Modules;

namespace Harper.Host.JavaScript;

/// <summary>Plugs in the runtime for applications in JavaScript and TypeScript. V8 loads with the first such application.</summary>
internal sealed class JavaScriptModule(HarperConfig config) : INodeModule
{
    public void Register(ModuleContext node) => node.Components.AddRuntime(ComponentManifest.JavaScript, () => new JavaScriptRuntime(
        new ScriptServices(
            config.NodeName, ScriptSettings.Of(config), node.Data, node.Running.Databases, node.Users, node.Dispatcher, node.Running.Services.Analytics,
            () => node.Components.Running.Code),
        new ApplicationLoggers(node.Loggers)));
}
