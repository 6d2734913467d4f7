using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Changes the row-level security of one table.</summary>
internal sealed class PolicyEdits(SchemaDraft draft, string name)
{
    private const int MaxPolicies = 100;

    private TableDeclaration Table => draft.Table(name);

    private RowSecurity Security => Table.RowSecurity ?? new RowSecurity();

    /// <summary>A restrictive policy for a misspelled role would restrict nobody.</summary>
    public static void CheckRoles(PgDefinition statement, Func<string, bool> exists)
    {
        if (statement is not PgDefinition.Alter { Steps: [PolicyStep.Define { Roles: { } roles }] }) return;
        if (roles.Find(role => !exists(role)) is { } unknown)
            throw PgError.Of("42704", $"role \"{unknown}\" does not exist: a policy takes the IDs that list_roles shows");
    }

    public void Apply(PolicyStep step)
    {
        switch (step)
        {
            case PolicyStep.Switch change:
                Put(Security with { IsEnabled = change.IsEnabled ?? Security.IsEnabled, IsForced = change.IsForced ?? Security.IsForced });
                break;
            case PolicyStep.Define { Created: { } created } define:
                if (Security.Policies.Length >= MaxPolicies) throw PgError.Of("54000", $"a table has at most {MaxPolicies} policies");
                Put(Security with { Policies = Security.Policies.Add(Defined(created, define) with { Name = Free(define.Name) }) });
                break;
            case PolicyStep.Define define:
                Change(define.Name, policy => Defined(policy, define));
                break;
            case PolicyStep.RenamePolicy rename:
                Change(rename.Name, policy => policy with { Name = Free(rename.To) });
                break;
            case PolicyStep.Describe describe:
                Change(describe.Name, policy => policy with { Comment = describe.Comment is "" ? null : describe.Comment });
                break;
            case PolicyStep.Remove remove when Find(remove.Name) is { } found:
                Put(Security with { Policies = Security.Policies.Remove(found) });
                break;
            case PolicyStep.Remove remove:
                draft.Skip(remove.IsConditional, Missing(remove.Name));
                break;
        }
    }

    public IEnumerable<PolicyDeclaration> Reading(string column) => Security.Policies.Where(policy => policy.Reads(column));

    /// <summary>Called after the column has its new name.</summary>
    public void FollowColumn(string old, string to)
    {
        foreach (var reader in Reading(old))
            Change(reader.Name, policy => policy with { Using = Renamed(policy.Using), Check = Renamed(policy.Check) });

        PolicyCondition? Renamed(PolicyCondition? condition) => condition is null ? null
            : Translated(TableTerms.Stored(StoredText.WithColumns(condition.Sql, one => one.Value == old ? to : one.Value)));
    }

    private PolicyDeclaration Defined(PolicyDeclaration policy, PolicyStep.Define clauses)
    {
        if (policy.Command is PolicyCommand.Select or PolicyCommand.Delete && clauses.Check is not null)
            throw PgError.Syntax("WITH CHECK cannot be applied to SELECT or DELETE");
        if (policy.Command == PolicyCommand.Insert && clauses.Using is not null)
            throw PgError.Syntax("only WITH CHECK expression allowed for INSERT");
        return policy with
        {
            Roles = clauses.Roles is null ? policy.Roles : [.. clauses.Roles.Distinct().Order(StringComparer.Ordinal)],
            Using = clauses.Using is null ? policy.Using : Translated(clauses.Using),
            Check = clauses.Check is null ? policy.Check : Translated(clauses.Check),
        };
    }

    private PolicyCondition Translated(PgExpression condition) => new PolicyTranslator(draft, Table).Translate(condition);

    private PolicyDeclaration? Find(string policy) => Security.Policies.FirstOrDefault(one => one.Name == policy);

    private string Free(string policy) =>
        Find(policy) is null ? policy : throw PgError.Of("42710", $"policy \"{policy}\" for table \"{draft.Short(name)}\" already exists");

    private Operations.OperationError Missing(string policy) =>
        PgError.Of("42704", $"policy \"{policy}\" for table \"{draft.Short(name)}\" does not exist");

    private void Change(string policy, Func<PolicyDeclaration, PolicyDeclaration> change)
    {
        var found = Find(policy) ?? throw Missing(policy);
        Put(Security with { Policies = Security.Policies.Replace(found, change(found)) });
    }

    private void Put(RowSecurity security) =>
        draft.Put(Table with { RowSecurity = security is { IsEnabled: false, IsForced: false, Policies: [] } ? null : security });
}
