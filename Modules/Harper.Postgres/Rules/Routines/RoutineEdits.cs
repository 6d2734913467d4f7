using Harper.Core.Operations;
using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.RoutineDefinition;

namespace Harper.Core.Sql.Postgres;

/// <summary>Applies a statement about functions or procedures to a draft of the schema.</summary>
internal sealed class RoutineEdits(SchemaDraft draft, RoutineDefinition statement)
{
    private const int MaxBodyChars = 1 << 20;

    private readonly PgCatalog _catalog = draft.Catalog;
    private readonly PgContext _context = draft.Lowering.Context;

    public static string DatabaseOf(RoutineDefinition statement, PgCatalog catalog) => statement is CreateRoutine or SetPrivilege { AreSchemas: true }
        ? SchemaDraft.HomeFor(statement.Targets[0].Path, catalog).Database
        : statement.Targets.SelectMany(name => RoutineLookup.Named(catalog, name.Path)).FirstOrDefault()?.Home.Database ?? catalog.Settings.Database;

    public void Apply()
    {
        if (statement is CreateRoutine create)
        {
            Create(create);
            return;
        }

        var routines = statement.Targets.SelectMany(Find).ToList();
        routines.ForEach(RequireOwner);
        if (statement is DropRoutines drop) new Dropping(draft, drop.Cascades).Routines(routines);
        else routines.ForEach(routine => Put(routine, Altered(routine)));
    }

    private RoutineDeclaration Altered(RoutineDeclaration routine) => statement switch
    {
        SetOptions set => WithOptions(routine, set.Options),
        RenameRoutine rename => routine with { Name = ObjectNames.Checked(draft.Renamed(routine.Name, rename.Step)) },
        SetOwner owner => WithOwner(routine, draft.UserNamed(owner.Owner)),
        _ => WithPrivilege(routine, (SetPrivilege)statement),
    };

    private void Create(CreateRoutine written)
    {
        var routine = new RoutineDeclaration(ObjectNames.Checked(draft.NameFor(written.Name.Path)), draft.NewId())
        {
            IsProcedure = written.Kind == "procedure",
            Parameters = [.. written.Name.Parameters!.Select(ParameterOf)],
            Owner = draft.User ?? "",
        };
        var result = RoutineSignatures.ResultOf(routine, written.Result is null ? null : RoutineTypes.Stored(written.Result, draft.Database, _catalog));
        routine = WithOptions(routine with { Result = result }, written.Options);
        if (routine.Body.Length > MaxBodyChars) throw PgError.Of("54000", $"the body of a function has at most {MaxBodyChars} characters");
        var old = written.Replaces ? WithSameSignature(routine) : null;
        if (old is not null)
        {
            RequireOwner(old);
            RoutineSignatures.CheckReplacement(old, routine);
            routine = routine with { Id = old.Id, Owner = old.Owner, Grantees = old.Grantees, Comment = old.Comment };
        }

        Put(old, WithCheckedBody(routine));
    }

    private RoutineDeclaration WithCheckedBody(RoutineDeclaration routine)
    {
        try
        {
            if (routine.HasStandardBody) return StandardBodies.Bound(routine, draft);
            if (_context.Settings["check_function_bodies"] == "off") return routine;
            var inner = new PgContext(_context.Host, CallGraph.SettingsIn(routine, _context.Settings), _context.Began)
            {
                Counters = _context.Counters,
                Pending = _context.Pending,
            };
            inner.Settings.Languages.Validate(routine, inner);
            if (routine.Language == "sql") SqlBody.Check(RoutineLookup.Of(_catalog, draft.Database, routine), inner);
            return routine;
        }
        catch (OperationError error) when (routine.Language == "sql")
        {
            // Privileges count when it is called.
            if (PgError.StateOf(error) == "42501" && !routine.HasStandardBody) return routine;
            throw PgDiagnostics.WithContext(error, $"SQL function \"{draft.Short(routine.Name)}\"");
        }
    }

    private RoutineParameter ParameterOf(WrittenParameter written)
    {
        var parameter = new RoutineParameter(written.Name, RoutineTypes.Stored(written.Type, draft.Database, _catalog), written.Mode ?? ParameterMode.In);
        if (written.Default is not { } given) return parameter;
        if (new StoredText(given.Text).Tokens.Any(token => token.Is("select")))
            throw PgError.Of(PgError.NotServedState, "cannot use subquery in DEFAULT expression", given.At);
        var (lowering, constants) = (draft.Lowering, new BoundConstants(_context));
        var value = lowering.Collecting(constants, () => new PgScope(lowering).In("DEFAULT expressions").Lower(given.Term));
        var type = parameter.Type.IsPolymorphic() ? value.Type : RoutineTypes.Resolve(parameter.Type, draft.Database, _catalog);
        lowering.Collecting(constants, () => lowering.Convert(value, type, CastPlace.Assignment));
        return parameter with { Default = draft.Pinned(constants.WrittenInto(given.Text, given.At)) };
    }

    private RoutineDeclaration WithOptions(RoutineDeclaration routine, List<RoutineOption> options)
    {
        foreach (var option in options) routine = option(routine, _context.Settings);
        RoutineSignatures.Check(routine);
        return routine;
    }

    private void Put(RoutineDeclaration? old, RoutineDeclaration routine)
    {
        if (WithSameSignature(routine) is { } other && other.Id != routine.Id)
            throw PgError.Of("42723", $"function \"{draft.Short(routine.Name)}\" already exists with same argument types");
        if (routine is { IsSecurityDefiner: true, Owner: "" })
            routine = routine with { Owner = draft.User ?? throw PgError.NotServed("SECURITY DEFINER without an owner", "log in as a stored user") };
        if (old?.Name != routine.Name) StoredCalls.CheckNameIsUnused(draft, routine.Name);
        if (old is not null && old.Name != routine.Name) StoredCalls.CheckNameIsUnused(draft, old.Name);
        if (old is not null) StoredCalls.CheckChange(draft, old, routine);
        draft.Put(routine);
    }

    private RoutineDeclaration? WithSameSignature(RoutineDeclaration routine) => draft.Schema.Overloads(routine.Name)
        .FirstOrDefault(other => other.Inputs.Select(one => one.Type).SequenceEqual(routine.Inputs.Select(one => one.Type)));

    private IEnumerable<RoutineDeclaration> Find(RoutineName name)
    {
        if (statement is SetPrivilege { AreSchemas: true })
        {
            var prefix = draft.Schema.PrefixOf(draft.NameFor(name.Path));
            return draft.Schema.Routines.Where(one => IsOfKind(one) && draft.Schema.PrefixOf(one.Name) == prefix);
        }

        try
        {
            var (shown, kind) = (string.Join('.', name.Path), statement.Kind);
            return RoutineLookup.Matching(_catalog, name).FindAll(one => name.Parameters is not null || IsOfKind(one.Declared)) switch
            {
                [] => throw PgError.Of("42883", $"{kind} {shown}({string.Join(", ", name.Parameters?.Select(one => one.Type.Type) ?? [])}) does not exist"),
                [var only] when !IsOfKind(only.Declared) => throw PgError.Of("42809", $"{shown} is not a {kind}"),
                [var only] => only.Home.Database == draft.Database ? [only.Declared] : throw SchemaDraft.TwoDatabases(),
                _ => throw PgError.Of("42725", $"{kind} name \"{shown}\" is not unique"),
            };
        }
        catch (OperationError missing) when (statement.IsConditional && PgError.StateOf(missing) is "42883" or "42704")
        {
            draft.Skip(isConditional: true, missing);
            return [];
        }
    }

    private bool IsOfKind(RoutineDeclaration routine) => statement.Kind == "routine" || statement.Kind == routine.Kind;

    private void RequireOwner(RoutineDeclaration routine)
    {
        if (!_catalog.Sight.SuperUser && routine.Owner is not "" && routine.Owner != draft.User)
            throw PgError.Of("42501", $"must be owner of {routine.Kind} {draft.Short(routine.Name)}");
    }

    /// <summary>Dumps name users that do not exist here. That is ignored, unless a function would keep more rights than its author intended.</summary>
    private RoutineDeclaration WithOwner(RoutineDeclaration routine, string owner)
    {
        var exists = draft.IsUser(owner);
        if (owner == routine.Owner || (!exists && (!routine.IsSecurityDefiner || owner == "postgres"))) return routine;
        if (!_catalog.Sight.SuperUser && owner != draft.User) throw PgError.Of("42501", $"must be member of role \"{owner}\"");
        if (!exists) draft.Notices.Add(("01000", $"{draft.Short(routine.Name)} cannot be called until the user \"{owner}\" exists"));
        return routine with { Owner = owner };
    }

    private RoutineDeclaration WithPrivilege(RoutineDeclaration routine, SetPrivilege change)
    {
        var users = change.Users.ConvertAll(name => name.Value == PgCatalog.PublicName ? "" : draft.UserNamed(name));
        var grantees = routine.Grantees ?? [""];
        if (users.Find(user => user is not "" && !grantees.Contains(user) && !draft.IsUser(user)) is { } missing)
            throw PgError.Of("42704", $"role \"{missing}\" does not exist: EXECUTE is granted to stored users");
        return routine with { Grantees = [.. change.IsGrant ? grantees.Union(users) : grantees.Except(users)] };
    }
}
