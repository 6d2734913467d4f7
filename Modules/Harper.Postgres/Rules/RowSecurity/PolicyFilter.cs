using System.Collections.Immutable;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>Gives policies the effect that they have on a statement in PostgreSQL. The writer enforces them again, as for every API.</summary>
internal static class PolicyFilter
{
    /// <summary>Extends a WHERE clause, so that a statement skips the visible rows that it may not change or lock.</summary>
    public static PgTerm? Restrict(PgTerm? where, PgFrom.Table written, PgTable table, PolicyCommand command, RolePermission role)
    {
        if (RuleBinding.SecurityFor(role, table.Database, table.Definition) is not { } security) return where;
        if (security.Policies.All(policy => policy.Command == PolicyCommand.All)) return where;
        var (permissive, restrictive) = security.ConditionsFor(role.Id, command);
        var permitted = Joined("or", [.. permissive.Select(Parsed).DefaultIfEmpty(new PgTerm.Constant(0, false, PgType.Bool))]);
        return Joined("and", [.. new[] { where, permitted }.OfType<PgTerm>(), .. restrictive.Select(Parsed)]);

        static PgTerm Joined(string junction, PgTerm[] parts) => parts is [var only] ? only : new PgTerm.Operator(0, junction, parts);

        PgTerm Parsed(PolicyCondition condition) => Qualified(RowExpressions.Parse(condition.Sql));

        PgTerm Qualified(PgTerm term) => term switch
        {
            PgTerm.Named named => named with { Path = [new PgName(written.Alias ?? table.Name, true), named.Path[^1]] },
            PgTerm.Operator applied => applied with { Sides = Array.ConvertAll(applied.Sides, Qualified) },
            PgTerm.Cast cast => cast with { Value = Qualified(cast.Value) },
            PgTerm.Quantified among => among with { Value = Qualified(among.Value), Among = Qualified(among.Among) },
            _ => term,
        };
    }

    /// <summary>In PostgreSQL, a statement that reads no column also changes rows that SELECT policies hide. No write can do that here.</summary>
    public static void RequireVisibleTargets(PgTable table, PolicyCommand command, RolePermission role)
    {
        if (RuleBinding.SecurityFor(role, table.Database, table.Definition) is not { } security) return;
        var (read, write) = (security.ConditionsFor(role.Id, PolicyCommand.Select), security.ConditionsFor(role.Id, command));
        var isPermitted = read.Permissive.Exists(condition => condition.Rule == "true") || IsSubset(write.Permissive, read.Permissive);
        if (write.Permissive is [] || (isPermitted && IsSubset(read.Restrictive, write.Restrictive))) return;
        throw PgError.NotServed(
            $"{command.ToString().ToUpperInvariant()} of rows that the SELECT policies of \"{table.Name}\" may hide",
            "name a column in WHERE to change only the visible rows");

        static bool IsSubset(List<PolicyCondition> some, List<PolicyCondition> all) => some.TrueForAll(one => all.Exists(other => other.Rule == one.Rule));
    }

    /// <summary>A transaction may insert rows that it may not read. They are shown as deleted.</summary>
    public static ImmutableSortedDictionary<object, EncodedRecord?> Visible(
        ImmutableSortedDictionary<object, EncodedRecord?> written, PgTable table, PgContext context)
    {
        if (ReadTestOf(table, context) is not { } test) return written;
        var hidden = written.Where(row => row.Value is { } record && !test.Passes(record));
        return written.SetItems(hidden.Select(row => new KeyValuePair<object, EncodedRecord?>(row.Key, null)));
    }

    /// <summary>Null if no policies apply.</summary>
    public static RowTest? ReadTestOf(PgTable table, PgContext context) => PgPolicy.SecurityOf(table) is null ? null
        : RuledView.RuleOf(context.Host.Scope.View(table.Database), table.Definition) is { IsPlain: true } test ? test : null;

    /// <summary>Fails the statement that writes a forbidden row, rather than its COMMIT.</summary>
    /// <param name="before">Null for an insert.</param>
    /// <param name="isRead">The statement also reads the new row, as RETURNING does.</param>
    public static void Check(this RowRights policies, PgTable table, EncodedRecord? before, in EncodedRecord row, bool isRead = false)
    {
        var unmet = before is not { } old ? policies.Unmet(WriteMoments.Inserted, row, null)
            : policies.Unmet(WriteMoments.BeforeUpdate, old, null) ?? policies.Unmet(WriteMoments.AfterUpdate, row, null);
        if (unmet is not null || (isRead && !policies.Read.Passes(row)))
            throw PgError.Of("42501", $"new row violates row-level security policy for table \"{table.Name}\"");
    }
}
