using Harper.Core.Identity;
using Harper.Core.Storage;

namespace Harper.Core.Mending;

/// <summary>
/// Builds an intact store beside a damaged one. The damaged files stay as they are until <see cref="Accept"/> puts the new store in their place.
/// </summary>
public sealed class StoreMending
{
    /// <summary>Endings of temporary folders. No folder of a database ends like this.</summary>
    private const string Pending = "+mending", Remains = "+remains", Ready = "+mended";

    private readonly IStoreFactory _stores;
    private readonly string _folder;

    private StoreMending(IStoreFactory stores, string folder, MendingReport report)
    {
        (_stores, _folder) = (stores, folder);
        Report = report;
    }

    public MendingReport Report { get; }

    /// <param name="look">Called with the mended store while it is open.</param>
    public static StoreMending Run(
        IStoreFactory stores, string folder, DatabaseName name, NodeName self, Func<Guid> newGuid, Action<IOrderedStore>? look = null) =>
        Run(stores, folder, name, self, newGuid, look, dialect: null);

    /// <param name="dialect">Computes the generated columns of the rows that are restored from the log.</param>
    internal static StoreMending Run(
        IStoreFactory stores, string folder, DatabaseName name, NodeName self, Func<Guid> newGuid, Action<IOrderedStore>? look,
        Constraints.IExpressionDialect? dialect)
    {
        foreach (var left in (string[])[Pending, Remains]) stores.Remove(folder + left);
        MendingReport report;
        var remains = stores.OpenRemains(folder, folder + Remains);
        if (remains.IsReadable)
        {
            using (remains.Store) report = Mend(remains.Store, []);
            stores.Move(folder + Remains, folder + Pending);
        }
        else
        {
            using var readable = stores.Open(folder + Pending);
            using (remains.Store) report = Mend(readable, StoreCopy.Take(remains.Store, readable));
            stores.Remove(folder + Remains);
        }

        return new StoreMending(stores, folder, report);

        MendingReport Mend(IOrderedStore store, List<LostStretch> lost)
        {
            var mended = DatabaseMending.Mend(store, name, self, newGuid, remains.Damage, remains.DoubtfulRows, lost, dialect);
            look?.Invoke(store);
            return mended;
        }
    }

    /// <summary>
    /// Sets the damaged files aside and puts the mended ones in their place. After a crash in between, <see cref="Finish"/> completes or undoes this.
    /// </summary>
    public void Accept(string aside) => Replace(_stores, _folder, aside);

    /// <summary>The folder in which files are prepared before <see cref="Replace"/> puts them in the place of a database.</summary>
    public static string PendingOf(string folder) => folder + Pending;

    /// <param name="aside">The folder to which the present files of the database are moved.</param>
    public static void Replace(IStoreFactory stores, string folder, string aside)
    {
        stores.Move(folder + Pending, folder + Ready);
        if (stores.Exists(folder)) stores.Move(folder, aside);
        stores.Move(folder + Ready, folder);
    }

    public void Discard() => _stores.Remove(_folder + Pending);

    /// <summary>If the folder holds accepted files that are not in their place yet, returns the folder where they belong; otherwise null.</summary>
    public static string? Unfinished(string folder) => folder.EndsWith(Ready, StringComparison.Ordinal) ? folder[..^Ready.Length] : null;

    /// <summary>Finishes replacements that a crash interrupted. Must run before databases are opened.</summary>
    public static void Finish(IStoreFactory stores, string root)
    {
        foreach (var name in stores.FindFolders(root))
        {
            if (Unfinished(name) is not { } place) continue;
            var (from, to) = (Path.Combine(root, name), Path.Combine(root, place));
            // If the damaged files were not set aside yet, the new files are removed, and the database is mended once more.
            if (stores.Exists(to)) stores.Remove(from);
            else stores.Move(from, to);
        }
    }
}
