using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;

namespace Harper.Core.Sql.Postgres;

/// <summary>Applies CREATE, ALTER and DROP PUBLICATION to a draft.</summary>
internal sealed class PublicationEdits(SchemaDraft draft, PublicationDefinition statement)
{
    public static OperationError Missing(string name) => PgError.Of("42704", $"publication \"{name}\" does not exist");

    public static void WarnOfOmission(SchemaDraft draft, string table) =>
        draft.Notices.Add(("01000", $"table \"{table}\" is not published: it is sharded or geo-pinned, or was not created with SQL"));

    public void Apply()
    {
        foreach (var name in statement.Publications.Select(name => name.Value))
        {
            if (statement.Action == PublicationAction.Create) Edit(new PublicationDeclaration(Free(name)) { HasAllTables = statement.HasAllTables });
            else if (draft.Schema.Publication(name) is { } publication) Change(publication);
            else draft.Skip(statement.IsConditional, Missing(name));
        }
    }

    private static PublicationDeclaration WithOption(PublicationDeclaration publication, PgOption option)
    {
        // There are no partitioned tables, so both values mean the same.
        if (option.Name == "publish_via_partition_root") return publication;
        if (option.Name != "publish") throw PgError.Syntax($"unrecognized publication parameter: \"{option.Name}\"");
        var operations = PublishedOperations.None;
        foreach (var word in option.Value!.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (word is not ("insert" or "update" or "delete" or "truncate"))
                throw PgError.Syntax($"unrecognized value for publication option \"publish\": \"{SqlText.Short(word)}\"");
            operations |= Enum.Parse<PublishedOperations>(word, ignoreCase: true);
        }

        // The log has net changes: a changed key is a delete and an insert, and a row that was deleted and inserted again is an update.
        if ((operations | PublishedOperations.Truncate) != PublishedOperations.All)
            throw PgError.NotServed("a publish list without insert, update or delete", "publish all three, because one can be sent as the others");
        return publication with { Operations = operations };
    }

    private string Free(string name) => draft.Schema.Publication(name) is null
        ? PublicationDeclaration.Prefix + ObjectNames.Checked(name)
        : throw PgError.Of("42710", $"publication \"{name}\" already exists");

    private void Change(PublicationDeclaration publication)
    {
        switch (statement.Action)
        {
            case PublicationAction.Drop:
                draft.Schema = draft.Schema.Without(publication);
                break;
            case PublicationAction.Rename:
                draft.Schema = draft.Schema.Without(publication).With(publication with { Name = Free(statement.Argument!) });
                break;
            case PublicationAction.Describe:
                draft.Put(publication with { Comment = statement.Argument });
                break;
            case PublicationAction.Set:
                Edit(publication with { Tables = publication.Tables.Clear(), Schemas = [] });
                break;
            default:
                Edit(publication);
                break;
        }
    }

    private void Edit(PublicationDeclaration publication)
    {
        if (publication.HasAllTables && statement.Members is not [])
            throw PgError.Of("55000", $"publication \"{publication.ShortName}\" is defined as FOR ALL TABLES");
        foreach (var member in statement.Members) publication = member.IsSchema ? WithSchema(publication, member.Path[0]) : WithTable(publication, member);
        draft.Put(statement.Options.Aggregate(publication, WithOption));
        if (!statement.HasAllTables && statement.Members is []) return;
        foreach (var table in draft.Stored.Tables.Values.Where(table => publication.Selects(table.Name.Value, draft.Schema)))
        {
            if (table.Declaration is null or { Placement.HasAllRowsOnEachNode: false })
                WarnOfOmission(draft, table.Name.Value);
        }
    }

    private PublicationDeclaration WithSchema(PublicationDeclaration publication, PgName name)
    {
        var home = SchemaDraft.HomeFor(name is { Value: "current_schema", IsQuoted: false } ? [name] : [name, name], draft.Catalog);
        if (home.Database != draft.Database) throw SchemaDraft.TwoDatabases();
        CheckMembership(publication, publication.Schemas.Contains(home.Prefix), $"schema \"{name}\"");
        var others = publication.Schemas.Remove(home.Prefix);
        return publication with { Schemas = statement.Action == PublicationAction.Remove ? others : others.Add(home.Prefix) };
    }

    private PublicationDeclaration WithTable(PublicationDeclaration publication, PublicationMember member)
    {
        var name = draft.NameOf(member.Path);
        if ((draft.KindOf(member.Path) ?? throw SchemaDraft.Missing(member.Path)) != PgKind.Table || draft.IsTemporary(name))
            throw PgError.BadArgument($"cannot add relation \"{member.Path[^1]}\" to publication: it is not a permanent table");
        var table = draft.Schema.Table(name) ?? throw PgError.NotServed($"publishing \"{name}\"", "only tables created with SQL can be published");
        CheckMembership(publication, publication.Tables.ContainsKey(name), $"relation \"{member.Path[^1]}\"");
        if (statement.Action == PublicationAction.Remove) return publication with { Tables = publication.Tables.Remove(name) };
        var columns = member.Columns.ConvertAll(column => SchemaDraft.Column(table, column));
        if (columns.Find(column => column.Generated is not null) is { } generated)
            throw PgError.Of("42P10", $"cannot use generated column \"{generated.Name}\" in publication column list");
        return publication with { Tables = publication.Tables.SetItem(name, [.. columns.Select(column => column.Number)]) };
    }

    private void CheckMembership(PublicationDeclaration publication, bool isMember, string what)
    {
        if (isMember && statement.Action == PublicationAction.Add)
            throw PgError.Of("42710", $"{what} is already member of publication \"{publication.ShortName}\"");
        if (!isMember && statement.Action == PublicationAction.Remove) throw PgError.Of("42704", $"{what} is not part of the publication");
    }
}
