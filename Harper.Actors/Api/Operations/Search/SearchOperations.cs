using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Prepared;
using Harper.Actors.Resources;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Vectors;

namespace Harper.Actors.Operations.Search;

/// <summary>Searches by key, by value and by conditions (R-SRC-01 to 05). Records are written as they are read.</summary>
public sealed class SearchOperations(DataAccess data) : IOperationFamily
{
    public SearchOperations(IDatabaseDirectory databases, OperationSettings settings) : this(new DataAccess(databases, settings))
    {
    }

    public IEnumerable<OperationEntry> Entries =>
    [
        Entry("search_by_id", SearchKind.ById) with { Aliases = ["search_by_hash"], Prepare = PrepareKeyRead },
        Entry("search_by_value", SearchKind.ByValue) with { Prepare = call => PrepareSearch(call, SearchKind.ByValue, "value") },
        Entry("search_by_conditions", SearchKind.ByConditions) with { Prepare = call => PrepareSearch(call, SearchKind.ByConditions, "conditions") },
    ];

    private OperationEntry Entry(string name, SearchKind kind) => OperationEntry.OfRole(
        name, call => SearchArguments.Parse(call.Fields, kind), Demand, (arguments, call, _) => ValueTask.FromResult(Answer(arguments, call)));

    /// <summary>
    /// A role must be allowed to read every attribute that the search names, also those to search or sort by: the order of an answer reveals values.
    /// No role lists a FullText field, so the attributes behind one are checked when the search is bound.
    /// </summary>
    private AccessDemand Demand(SearchArguments arguments) => AccessDemand.Of(
        arguments.Database, arguments.Table, Grants.Read,
        (arguments.Wanted?.Remove(DistanceTo.Name) ?? [])
            .Concat(ConditionParser.Attributes(arguments).Where(name => !data.IsFullText(arguments.Database, arguments.Table, name)))
            .Concat(arguments.Sort.Select(term => term.Path[0])));

    /// <summary>"All attributes" means all that the role may read.</summary>
    private static SearchArguments ForRole(SearchArguments arguments, TableAccess access) =>
        arguments.Wanted is null && access.Permission.Attributes is not null ? arguments with { Wanted = access.Readable } : arguments;

    private PreparedQuery PrepareSearch(OperationCall first, SearchKind kind, string gap) =>
        new(first, gap, call => Answer(SearchArguments.Parse(call.Fields, kind), call));

    private PreparedKeyRead? PrepareKeyRead(OperationCall call)
    {
        var arguments = SearchArguments.Parse(call.Fields, SearchKind.ById);
        if (arguments.Explain || arguments.WithVersions || data.Bind(arguments.Database, arguments.Table) is not { } table) return null;
        var access = new TableAccess(table.Database, table.Definition, call.Caller);
        arguments = ForRole(arguments, access);
        SearchBinding.CheckAttributes(arguments, table.Definition, []);
        return SearchBinding.WantsDerived(arguments, table.Definition)
            ? null : new PreparedKeyRead(table, access, SearchBinding.Selection(arguments, table.Definition), arguments.ErrorStatus);
    }

    /// <summary>Finds every mistake in the request before the first byte is written.</summary>
    private OperationAnswer Answer(SearchArguments arguments, OperationCall call)
    {
        var session = data.Open(call.Caller);
        session.ReadsOnlyHere = call.Fields.Element("replicateFrom") is { ValueKind: JsonValueKind.False };
        var access = session.Table(arguments.Database, arguments.Table, Grants.Read);
        var table = access.Definition;
        arguments = ForRole(arguments, access);
        var derived = SearchBinding.WantsDerived(arguments, table) ? SearchBinding.Writer(arguments, table, session) : null;
        // Named attributes, and all those of a table without a schema, are written for every record.
        var listsAll = !(table.SchemaDefined || arguments.Database.IsSystem || Core.Commit.DynamicAttributes.WasFull(table));
        string[]? columns = derived is null && (arguments.Wanted is not null || listsAll) ? [] : null;
        if (arguments.Kind == SearchKind.ById)
        {
            if (arguments.Explain) throw OperationError.Bad("A search by keys has no plan to explain: it reads the record of each key");
            SearchBinding.CheckAttributes(arguments, table, []);
            var keys = RecordKeys.ReadNames(arguments.Ids, table.KeyCastType, arguments.ErrorStatus);
            var read = new KeyRead(session, access, keys, Selection, derived) { WithVersions = arguments.WithVersions };
            return OperationAnswer.Streamed(read.WriteAsync) with { Columns = columns };
        }
        var query = SearchBinding.Read(arguments, table);
        var search = new QueryBinding(arguments.Database, table, session).Bind(query);
        if (derived is null && arguments.Wanted is { } wanted) search = search with { Needs = wanted };
        if (search.Explain) return OperationAnswer.Streamed(new ExplainedRead(session, access, search).WriteAndCloseAsync);
        return OperationAnswer.Streamed(new SearchRead(session, access, search, Selection, derived).WriteAsync) with
        {
            Columns = columns,
            Events = (after, cancellation) =>
                new TableEvents(new SubscribedQuery(session, access, query) { TakesMessages = false }, after).ReadAsync(cancellation),
        };

        // Attributes that were added while the request was on its way are written too.
        JsonSelection? Selection(TableDefinition now) => SearchBinding.Selection(arguments, now);
    }
}
