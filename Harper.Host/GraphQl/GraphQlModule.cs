using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Host.Modules;

namespace Harper.Host.GraphQl;

/// <summary>Plugs <c>/graphql</c> into the data port.</summary>
internal sealed class GraphQlModule(HarperConfig config) : INodeModule
{
    public void Register(ModuleContext node) =>
        node.Paths.Add(new GraphQlEndpoint(node.DataPort, node.Components.Running, node.Components.Resources, node.Data, RootFolder.SpoolOf(config)));
}
