namespace Harper.Core.Reading;

/// <summary>What a search asks of its scans beyond their records.</summary>
/// <param name="Tick">Called for each entry that a scan passes over. It throws at the deadline, and when the client has gone.</param>
/// <param name="Known">The search has these records already, so a scan may leave them out without reading them.</param>
internal sealed record ScanWatch(Action Tick, KeyNotes<bool>? Known = null);
