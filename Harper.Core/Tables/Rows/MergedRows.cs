namespace Harper.Core.Records;

/// <summary>
/// Keeps an addition from counting twice beside an original (rule 22). An original copies a row as one put with the version of its last patch, but not with that
/// patch's origin: 4.7 names itself, and v5 the node whose change it stored last. So a put holds a patch of exactly its version, whatever the two origins are.
/// The put gets the greater of both stamps, in whichever order they come.
/// </summary>
internal static class MergedRows
{
    /// <summary>The greatest stamp of this version in the row; default when it has none.</summary>
    public static Stamp StampAt(Row row, double version)
    {
        var found = row.Base.Version == version ? row.Base : default;
        foreach (var patch in row.Patched)
            if (patch.Stamp.Version == version && patch.Stamp > found) found = patch.Stamp;
        foreach (var add in row.Adds)
            if (add.Stamp.Version == version && add.Stamp > found) found = add.Stamp;
        return found;
    }

    public static Stamp StampOfPut(Row row, Stamp put) => put > row.Base && StampAt(row, put.Version) is var held && held > put ? held : put;

    /// <summary>Whether a patch with this stamp is in the row's put already, although it would count as newer.</summary>
    public static bool Holds(Row row, Stamp patch) => row.Alive && row.Base.Version == patch.Version && patch > row.Base;

    /// <summary>The row under the stamp of a patch that it holds. Its put then replaces that patch on every node that it is copied to.</summary>
    public static Row Under(Row row, Stamp patch) =>
        row with { Base = patch, Patched = row.Patched.RemoveAll(each => each.Stamp <= patch), Adds = row.Adds.RemoveAll(each => each.Stamp <= patch) };
}
