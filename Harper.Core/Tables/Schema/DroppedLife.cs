namespace Harper.Core.Schema;

/// <summary>
/// What a node remembers of a table or an attribute that was dropped here. The drop concerns only this node, and peers that still have the dropped one do not
/// bring it back (R-NRP-05). The drop no longer counts once a peer has a newer one of that name, which any node has created after the drop.
/// </summary>
/// <param name="Born">When the dropped one was created; 0: unknown.</param>
/// <param name="At">When it was dropped.</param>
public readonly record struct DroppedLife(double Born, double At)
{
    /// <summary>Whether a peer's table or attribute is newer than the dropped one, so that the drop no longer counts.</summary>
    /// <param name="born">When the peer's table or attribute was created, by the clock of the node that created it; 0: unknown.</param>
    /// <param name="clocksApartMs">By how much the clocks of two nodes may differ.</param>
    public bool EndsWith(double born, double clocksApartMs) => born > Born && born > At - clocksApartMs;

    /// <summary>
    /// The version from which on changes belong to the new table. Older changes were written to the dropped one, and may still be on their way. A time of
    /// creation that is too far ahead of this node's clock is not used, because it would exclude what other nodes write now.
    /// </summary>
    public static double Beginning(double born, double now, double clocksApartMs) => born <= now + clocksApartMs ? born : now - clocksApartMs;
}
