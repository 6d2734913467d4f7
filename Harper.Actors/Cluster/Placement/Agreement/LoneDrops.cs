using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Verification;

namespace Harper.Actors.Agreement;

/// <summary>
/// An agreed table that was dropped on this node alone, and made again, may lack records. The node neither judges writes to it nor answers current reads until
/// it has seen that all who could have those records hold the same as itself.
/// </summary>
internal static class LoneDrops
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3), DigestDeadline = TimeSpan.FromMinutes(1);

    public static IEnumerable<TableDefinition> InDoubt(AgreementParts parts, IDatabaseHandle database) => database.Engine.Catalog.DroppedAlone
        .Where(table => table.IsAgreed && Witnesses(parts, database, table).Any());

    public static string Describe(IDatabaseHandle database, TableDefinition table) =>
        $"has dropped '{database.Name}.{table.Name}' alone, and may lack records of it: run verify_database on it while all voters run and the table is quiet";

    /// <summary>Gives the comparison a moment, since all nodes may have dropped the table in turn. Returns whether the doubt has ended.</summary>
    public static ValueTask<bool> WaitAsync(IDatabaseHandle database, TableDefinition table, CancellationToken cancellation) =>
        database.WaitUntilAsync(() => database.Engine.Catalog.Find(table.Name) is not { WasDroppedAlone: true }, Patience, cancellation);

    public static async Task CompareAsync(AgreementParts parts, IDatabaseHandle database, TableDefinition table, CancellationToken cancellation)
    {
        try
        {
            var answers = await Task.WhenAll(
                Witnesses(parts, database, table).Select(peer => DigestOfAsync(parts, peer, database, table, cancellation))).ConfigureAwait(false);
            if (answers.Length > 0 && OwnDigest() is var own && answers.All(answer => answer.GetProperty("digest").GetString() == own))
                await database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.MarkDroppedAlone(table.Name, table.Id, false)])).ConfigureAwait(false);
        }
        catch (PeerCallException)
        {
            // The node that does not answer may be the one with the records, so the doubt and its alarm stay.
        }

        string OwnDigest()
        {
            using var view = database.OpenView();
            return TableDigest.Of(view, table, DigestForm.Values).Sha256;
        }
    }

    public static Task<JsonElement> DigestOfAsync(
        AgreementParts parts, NodeName peer, IDatabaseHandle database, TableDefinition table, CancellationToken cancellation) => parts.Others.CallAsync(
        peer, new { Operation = "table_digest", Database = database.Name.Value, Table = table.Name.Value, Form = "values" }, DigestDeadline, cancellation);

    public static IEnumerable<NodeName> Witnesses(AgreementParts parts, IDatabaseHandle database, TableDefinition table) =>
        parts.Voters() ?? parts.Others.Deciding.Where(peer => parts.Others.Receives(peer, database.Name, table.Name));
}
