using System.Collections.Immutable;

namespace Harper.Core.Sql.Postgres;

/// <summary>Numbers the uses of SET without LOCAL. The values cannot show such a SET, because it may assign what the session already had.</summary>
internal sealed record SessionSets(long Count, long LastResetAll, ImmutableDictionary<string, long> LastByName)
{
    public static readonly SessionSets None = new(0, 0, ImmutableDictionary.Create<string, long>(StringComparer.OrdinalIgnoreCase));

    public SessionSets After(string name) => new(Count + 1, LastResetAll, LastByName.SetItem(name, Count + 1));

    public SessionSets AfterResetAll() => new(Count + 1, Count + 1, LastByName.Clear());

    public bool HasSetSince(SessionSets earlier, string name) => LastByName.GetValueOrDefault(name, LastResetAll) > earlier.Count;
}
