using Harper.Host.Composition;
using Harper.Host.Http;

namespace Harper.Host.Modules;

/// <summary>
/// A feature that plugs into the node. The host calls the members in the order in which they stand here, and a module implements those that it needs.
/// Its constructor runs before the root folder is made, and may refuse the start with a <see cref="HostStartException"/>.
/// </summary>
internal interface INodeModule
{
    /// <summary>Its own ports. They open while the databases do, so early connections must wait for <see cref="Serve"/>.</summary>
    IEnumerable<HttpListenerOptions> Listeners(SecurityComposition security, ILoggerFactory loggers) => [];

    /// <summary>Adds its operations, paths, languages, status, alarms and metrics. No application has loaded yet.</summary>
    void Register(ModuleContext node);

    /// <summary>The applications have loaded, and clients may come.</summary>
    void Serve(ModuleContext node)
    {
    }

    /// <summary>The node is a member of its cluster.</summary>
    Task StartAsync() => Task.CompletedTask;

    /// <summary>Sends its clients to other nodes, because this one stops or leaves the cluster.</summary>
    Task MoveClientsAsync(bool isLeaving) => Task.CompletedTask;

    /// <summary>Ends its connections, before the ports close. It is also called after a start that failed, as is <see cref="StopAsync"/>.</summary>
    ValueTask DisconnectAsync() => default;

    /// <summary>Clients and applications have made their last write, and the databases are still open.</summary>
    ValueTask StopAsync() => default;
}
