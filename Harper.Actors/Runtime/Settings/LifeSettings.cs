namespace Harper.Actors.Node;

/// <summary>How long starting and stopping may take.</summary>
/// <param name="StartTimeout">How long it may take until all databases are open.</param>
/// <param name="DrainTimeout">How long each step of the stop may take: first the features, then the databases.</param>
/// <param name="ViewTimeout">How long dropping a database waits for open read views.</param>
/// <param name="StopViewTimeout">How long stopping the node waits for open read views.</param>
public sealed record LifeSettings(TimeSpan StartTimeout, TimeSpan DrainTimeout, TimeSpan ViewTimeout, TimeSpan StopViewTimeout)
{
    public static LifeSettings Create(SettingsSection section) =>
        new(section.Time("start-timeout"), section.Time("drain-timeout"), section.Time("view-timeout"), section.Time("stop-view-timeout"));
}
