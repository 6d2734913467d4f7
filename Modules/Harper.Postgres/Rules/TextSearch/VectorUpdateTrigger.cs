using Harper.Core.TextSearch;

namespace Harper.Core.Sql.Postgres;

/// <summary>The trigger functions that fill a tsvector column. Their arguments are that column, the configuration and the text columns.</summary>
internal sealed class VectorUpdateTrigger(TriggerData data, WriteTarget target, PgContext context)
{
    private readonly object?[] _row = data is { When: "BEFORE", New: { } row, Arguments.Count: >= 3 } ? [.. row] : throw PgError.Of(
        "XX000", $"trigger \"{data.Name}\" must fire BEFORE INSERT OR UPDATE FOR EACH ROW, with a tsvector column, a configuration and text columns");

    public object?[] WithNamedConfiguration() => data.Arguments[1].Contains('.') ? Updated(SearchConfiguration.Named(data.Arguments[1]))
        : throw PgError.BadArgument($"text search configuration name \"{data.Arguments[1]}\" must be schema-qualified");

    public object?[] WithConfigurationOfRow() => _row[IndexOf(data.Arguments[1], PgType.Regconfig)] is { } oid
        ? Updated(TextSearchFunctions.ConfigurationOf(PgValue.Long(oid)))
        : throw PgError.Of("22004", $"configuration column \"{data.Arguments[1]}\" must not be null");

    private object?[] Updated(SearchConfiguration configuration)
    {
        var vector = IndexOf(data.Arguments[0], PgType.Tsvector);
        var sources = data.Arguments.Skip(2).Select(name => IndexOf(name, PgType.Text, PgType.Varchar, PgType.Citext)).ToList();
        if (data.Old is not null && !data.Arguments.Skip(2).Intersect(data.AssignedColumns).Any()) return _row;
        var texts = sources.Select(index => _row[index]).OfType<object>().Select(PgValue.Text);
        _row[vector] = new PgRankedText(configuration.ToVector(texts, context.Host.CheckDeadline, gap: 0).ToString(), PgType.Tsvector.Column!);
        return _row;
    }

    private int IndexOf(string name, params PgType[] allowed)
    {
        var (index, column) = target.Columns.Index().FirstOrDefault(one => one.Item.Name == name);
        if (column is null) throw PgError.Of("42703", $"column \"{name}\" does not exist");
        return allowed.Contains(column.Type) ? index : throw PgError.Mismatch($"column \"{name}\" is not of type {allowed[0]}");
    }
}
