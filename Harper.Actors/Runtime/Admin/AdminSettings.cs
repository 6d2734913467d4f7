using Harper.Actors.Node;

namespace Harper.Actors.Admin;

/// <summary>Limits of the view into the actor tree.</summary>
/// <param name="EventBuffer">Events kept for a slow reader.</param>
/// <param name="MaxReaders">Event readers that may be connected at once.</param>
public sealed record AdminSettings(int EventBuffer, int MaxReaders)
{
    public static AdminSettings Create(SettingsSection section) => new(section.Int("event-buffer"), section.Int("max-readers"));
}
