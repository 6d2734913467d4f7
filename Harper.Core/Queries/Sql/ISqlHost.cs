using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Reading;
using Harper.Core.Search;

namespace Harper.Core.Sql;

/// <summary>All that one run of a statement needs from outside: records, time, chance, memory and a file.</summary>
public interface ISqlHost
{
    /// <summary>The tables and attributes that the caller may read.</summary>
    IQueryScope Scope { get; }

    IShapes Shapes { get; }

    /// <summary>When the statement began.</summary>
    DateTimeOffset Now { get; }

    /// <summary>The memory that one sort, join or grouping fills before it goes on in the scratch file.</summary>
    long StepBytes { get; }

    MemoryLease Memory { get; }

    internal ISqlNode Node => throw new NotSupportedException("This host knows only records.");

    double NextRandom();

    /// <summary>Each record is valid until the next one is asked for.</summary>
    IAsyncEnumerable<VisibleRecord> SearchAsync(DatabaseName database, TableName table, SearchQuery query);

    /// <summary>How many records a search would give.</summary>
    internal ValueTask<long> CountAsync(DatabaseName database, TableName table, SearchQuery query) => SearchAsync(database, table, query).LongCountAsync();

    /// <summary>Lets the holders of a routed table fill the groups. Null: they cannot. Otherwise how many records they have taken in.</summary>
    internal Task<long?> TallyAsync(DatabaseName database, TableName table, SearchQuery query, Sharing.PartialGroups groups) => Task.FromResult<long?>(null);

    /// <summary>The holders that would give the records of a search in a routed table, in blocks. Null: they cannot.</summary>
    internal Sharing.IShareReader? SharesOf(DatabaseName database, TableName table, SearchQuery query) => null;

    /// <summary>Whether the replicas of a fully sharded table can evaluate typed expressions.</summary>
    internal bool CanPushDownTyped(DatabaseName database, TableName table) => false;

    /// <summary>The holders that would join and group their shares. Null: they cannot.</summary>
    internal Sharing.Joiners? JoinersOf(DatabaseName database, Sharing.JoinedPart part) => null;

    /// <summary>Begins work on a further core, if one is free. Nobody waits for it, and it must not throw.</summary>
    internal void RunAside(Action work)
    {
    }

    /// <summary>Is told how the statement reads, in case it turns out slow.</summary>
    internal void Planned(Planning.SelectPlan? plan)
    {
    }

    /// <summary>The record with the long texts that are stored beside it.</summary>
    VisibleRecord WithTexts(DatabaseName database, TableName table, in VisibleRecord record);

    /// <summary>Throws if the statement has taken too long or its client has gone.</summary>
    void CheckDeadline();

    /// <summary>Called for each row. Now and then it checks the deadline and yields the thread.</summary>
    ValueTask PauseIfDueAsync();

    /// <summary>Appends to the scratch file, and returns where the bytes lie.</summary>
    long WriteScratch(ReadOnlySpan<byte> bytes);

    void ReadScratch(long offset, Span<byte> into);
}
