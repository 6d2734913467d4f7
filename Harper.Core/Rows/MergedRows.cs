namespace Harper.Core.Records;

/// <summary>
/// Keeps an addition from counting twice beside an original (rule 22). An original copies a row as one put with the version of its last patch, but not with that
/// patch's origin: 4.7 names itself, and v5 the node whose change it stored last. So a put holds a patch of exactly its version, whatever the two origins are.
/// </summary>
internal static class MergedRows
{
    /// <summary>The stamp of the patch that this put holds, or else its own.</summary>
    public static Stamp StampOfPut(Row row, Stamp stamp)
    {
        Stamp held = default;
        foreach (var patch in row.Patched)
            if (patch.Stamp.Version == stamp.Version && patch.Stamp > held) held = patch.Stamp;
        foreach (var add in row.Adds)
            if (add.Stamp.Version == stamp.Version && add.Stamp > held) held = add.Stamp;
        return held == default ? stamp : held;
    }

    /// <summary>Whether a patch with this stamp is in the row's put already, although it would count as newer.</summary>
    public static bool Holds(Row row, Stamp patch) => row.Alive && row.Base.Version == patch.Version && patch > row.Base;
}
