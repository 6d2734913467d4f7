using Harper.Core.Keys;
using Harper.Core.Transactions;

namespace Harper.Core.Sql.Postgres;

/// <summary>Row-level security is checked at the commit, for the session's user. The writes of another user's function are exempt.</summary>
internal static class DefinerWrites
{
    /// <param name="before">The transaction as the function found it.</param>
    public static PendingRows Exempted(PendingRows before, PendingRows after)
    {
        var (rest, added) = (after.Writes, new Stack<(LocalWrite Write, RecordKey Sent)>());
        for (; !rest.IsEmpty && !ReferenceEquals(rest, before.Writes); rest = rest.Pop()) added.Push(rest.Peek());
        after = after with { DefinerTables = after.DefinerTables.Union(added.Select(one => one.Write.Table)) };

        // DDL has rebuilt the list, so the caller's own writes cannot be told apart.
        if (rest.IsEmpty && !before.Writes.IsEmpty) return after;
        foreach (var (write, sent) in added)
            rest = rest.Push((write.Source == WriteSource.Complete ? write with { Source = WriteSource.Action } : write, sent));
        return after with { Writes = rest };
    }
}
