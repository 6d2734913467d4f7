using Harper.Core.Identity;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

internal sealed partial class PgDefining
{
    /// <summary>The statement has run, and has changed only temporary objects.</summary>
    public bool IsTemporary { get; private set; }

    private bool IsOfTemporaryObjects()
    {
        if (TemporaryDefinitions.CreatesOne(_statement, _transaction.Settings)) return true;
        using var host = session.HostOf(_statement, _cancellation);
        return TemporaryDefinitions.ChangesOnlyThem(_statement, _transaction.ContextOf(host).Catalog);
    }

    /// <summary>Needs no leader, and for plain tables no structure privilege (ADR 57).</summary>
    private async Task<string> ChangeTemporaryAsync()
    {
        var name = new DatabaseName(_transaction.Settings.Database);
        var database = _databases.Find(name);
        if (database is null || !session.Caller.Sight.Sees(name) || name.IsForSuperUsers) Admit(name);
        if (!session.Caller.Sight.MayCreateTemporary && TemporaryDefinitions.CreatesOne(_statement, _transaction.Settings))
            throw PgError.Of("42501", $"permission denied to create temporary tables in database \"{name}\": the role has temporary_tables set to false");
        database ??= (await _databases.CreateAsync(name).ConfigureAwait(false)).Database;
        if (_transaction.Pending.Temporary is null)
        {
            var catalog = _transaction.Pending.Schema is var (changed, changes) && changed == name
                ? changes.Over(database.Engine.Catalog) : database.Engine.Catalog;
            var names = catalog.Tables.Keys.Select(table => table.Value).Concat(catalog.Schema.Declared.Values.Select(one => one.Name));
            if (names.FirstOrDefault(TemporaryObjects.HasPrefix) is { } clash)
                throw PgError.NotServed($"a temporary object beside the permanent \"{clash}\"", "rename that");
            _transaction.Define(_transaction.Pending with { Temporary = TemporaryObjects.In(name) });
        }

        var tag = await ChangeAsync(database, draft =>
        {
            Definitions.Apply(draft, _statement);
            if (!TemporaryDefinitions.NeedsNoPrivilege(draft, _statement)) Admit(name);
        }, _cancellation).ConfigureAwait(false);
        IsTemporary = _transaction.Pending.Schema is not { Changes.IsEmpty: false };
        return tag;
    }
}
