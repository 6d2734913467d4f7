using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Agreement;

/// <summary>Who may hold a read lease on which tables of a database. It is in the Raft log, so that the next leader knows it.</summary>
internal sealed record ReadLeaseRecord(ImmutableHashSet<TableName> Tables, ImmutableHashSet<Guid> Holders)
{
    public static readonly ReadLeaseRecord None = new([], []);

    /// <summary>The record is stored among the names of a decision. No write has this name, so earlier releases keep it without effect.</summary>
    private static readonly WriteName Name = new("/read-leases", 0, IsInDoubt: false);

    /// <summary>Returns null if the decision has no record.</summary>
    public static ReadLeaseRecord? In(Decision decision)
    {
        if (decision.Names is not [.., var last] || last.Name != Name) return null;
        var parser = new ByteParser(last.Verdict.Span);
        var (tables, holders) = None;
        for (var left = parser.Count(); left > 0; left--) tables = tables.Add(new TableName(parser.Name()));
        for (var left = parser.Count(); left > 0; left--) holders = holders.Add(parser.Guid());
        return new ReadLeaseRecord(tables, holders);
    }

    public ImmutableArray<NamedVerdict> After(ImmutableArray<NamedVerdict> names)
    {
        var to = new ByteBuilder().Number(Tables.Count);
        foreach (var table in Tables) to.Text(table.Value);
        to.Number(Holders.Count);
        foreach (var holder in Holders) to.Guid(holder);
        return names.Add(new NamedVerdict(Name, to.WrittenMemory));
    }

    /// <summary>No database has the basis of this entry, so it has no other effect.</summary>
    public Decision ToEntry(DatabaseName database)
    {
        var never = new Stamp(-1, default);
        return new Decision(database, never, never, "", 0) { Names = After([]) }.With([]);
    }
}
