using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>Brings the tables of this node in line with what the cluster proposes and decides.</summary>
internal static class AgreedSchema
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    /// <summary>Waits for tables that have just been made elsewhere. Returns what is still missing then; null: nothing.</summary>
    public static async ValueTask<string?> LackAsync(
        this Proposal proposal, IDatabaseDirectory databases, TimeSpan patience, TimeProvider time, CancellationToken cancellation)
    {
        for (var began = time.GetTimestamp(); ; await time.PauseAsync(Pause, cancellation).ConfigureAwait(false))
        {
            var lack = proposal.Lack(databases.Find(proposal.Database)?.Engine.Catalog);
            if (lack is null || time.GetElapsedTime(began) > patience) return lack;
        }
    }

    /// <summary>Explains what <see cref="LackAsync"/> has returned. A closed or incomplete replica says nothing about how a table was declared.</summary>
    public static string Explain(this Proposal proposal, string lack, IDatabaseDirectory databases)
    {
        if (databases.WhyClosed(proposal.Database) is not null) return $"has closed the database '{proposal.Database}': retry shortly";
        var isIncomplete = databases.Find(proposal.Database) is { } database ? !database.Replica().Allows(ReplicaUse.Copy) : databases.IsJoining();
        return isIncomplete ? $"has not received {lack} yet: retry shortly" : $"does not know {lack}: declare the table alike on every node";
    }

    /// <summary>Each node on the way of a change of schema asks this, because it knows only the versions of its own peers.</summary>
    /// <exception cref="OperationError">400.</exception>
    public static void RefuseBeside(this Proposal proposal, Func<List<NodeName>> olderMembers)
    {
        // The first attempt of a repeat may have been decided.
        if (proposal is { ChangesSchema: true, Request.Name: not { IsInDoubt: true } } && olderMembers() is [var older, ..])
            throw OperationError.Bad(Exclusions.WordsOf(TableFeature.OlderMember, proposal.Database.Value, older.Value));
    }

    /// <summary>A leader of an earlier release would store the declaration without the option.</summary>
    /// <exception cref="OperationError">400.</exception>
    public static void RefuseReadLeases(this Proposal proposal, AgreementParts parts)
    {
        if (proposal is not { ChangesSchema: true, Request.Name: not { IsInDoubt: true } } || parts.MayAskForReadLeases()) return;
        var declarations = SchemaRow.Leading(proposal.Request.Writes).Select(row => row.Declaration);
        if (declarations.Any(one => one is TableDeclaration { ReadLeases: true } or DatabaseDeclaration { ReadLeases: true }))
            throw OperationError.Bad("Read leases need version 0.4.0 on every node: upgrade the other nodes, or turn read_leases off");
    }

    public static bool OptsInToReadLeases(this Proposal proposal, DatabaseCatalog? before) =>
        SchemaRow.Leading(proposal.Request.Writes).Any(row => ReadLeaseOption.OptsIn(row.Declaration, before));

    /// <summary>Carries out those of the drops that this node has not yet. Returns why the writer has refused; null: it has not.</summary>
    public static async ValueTask<string?> EndTablesAsync(this IDatabaseHandle database, ImmutableArray<TableDrop> drops)
    {
        if (drops.IsEmpty) return null;
        ImmutableArray<SchemaEdit> edits = [.. drops.Where(drop => drop.IsDueIn(database.Engine.Catalog)).Select(drop => drop.ToEdit())];
        return edits.IsEmpty ? null : (await database.CommitAsync(new CommitRequest.Schema(edits)).ConfigureAwait(false) as CommitResult.Rejected)?.Message;
    }
}
