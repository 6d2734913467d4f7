using Akka.Configuration;
using Harper.Actors.Node;

namespace Harper.Actors.ControlPlane;

/// <summary>How the control plane runs.</summary>
/// <param name="Enabled">Off: nodes see each other by their data connections only.</param>
/// <param name="LookInterval">Time between two looks at peers and members.</param>
/// <param name="JoinPatience">A node that has not become a member within this time begins anew, with the peers that are reachable then.</param>
/// <param name="MergePatience">When a reachable peer has been in another cluster for this long, the cluster without the smallest name gives way to the
/// other.</param>
/// <param name="System">Configuration of the actor system that carries it.</param>
public sealed record ControlSettings(bool Enabled, TimeSpan LookInterval, TimeSpan JoinPatience, TimeSpan MergePatience, Config System)
{
    public static ControlSettings Create(Config config)
    {
        var section = SettingsSection.Of(config, "harper.control");
        return new ControlSettings(
            section.Bool("enabled"), section.Time("look-interval"), section.Time("join-patience"), section.Time("merge-patience"),
            config.GetConfig("harper.control.system"));
    }
}
