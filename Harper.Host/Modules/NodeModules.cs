using Harper.Host.Configuration;

namespace Harper.Host.Modules;

/// <summary>The modules of a node. They start in this order, and stop in reverse.</summary>
internal static class NodeModules
{
    public static INodeModule[] Create(HarperConfig config) =>
    [
        new Buckets.BucketModule(config),
        new JavaScript.JavaScriptModule(config),
        new GraphQl.GraphQlModule(config),
        new Mqtt.MqttModule(config),
        new Postgres.PostgresModule(config),
    ];
}
