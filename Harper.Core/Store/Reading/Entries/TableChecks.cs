using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>The <see cref="KindCheck"/>s of one table, on their way to their verdicts.</summary>
/// <param name="doubt">Is told each attribute that fails its check.</param>
internal sealed class TableChecks(DatabaseName database, TableDefinition table, List<KindCheck> checks, Action<string> doubt)
{
    public DatabaseName Database => database;

    public TableDefinition Table => table;

    public List<KindCheck> Open { get; private set; } = checks;

    /// <param name="verdicts">One for each of <see cref="Open"/>.</param>
    public void Take(KindVerdict[] verdicts)
    {
        foreach (var failed in Open.Where((_, place) => verdicts[place] is not (KindVerdict.Fits or KindVerdict.Unfinished))) doubt(failed.Attribute);
        Open = [.. Open.Where((_, place) => verdicts[place] == KindVerdict.Unfinished)];
    }
}
