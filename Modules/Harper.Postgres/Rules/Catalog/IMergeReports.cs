using Harper.Core.Constraints;

namespace Harper.Core.Sql.Postgres;

/// <summary>Provides the rows of <see cref="MergeTables"/>, for the schemas that a catalog lists.</summary>
internal interface IMergeReports
{
    Task<IEnumerable<ListedViolation>> ReadViolationsAsync(PgCatalog catalog);

    Task<List<ListedConflict>> ReadConflictsAsync(PgCatalog catalog);
}
