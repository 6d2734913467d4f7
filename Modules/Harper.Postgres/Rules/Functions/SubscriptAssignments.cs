using System.Globalization;
using System.Text.Json;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Computes <c>SET column[subscript] = value</c>. The arguments are the old value of the column, the assigned value and the subscripts.</summary>
internal static class SubscriptAssignments
{
    public const string Name = "[]=";

    public static IEnumerable<PgFunction> All => [Lax(Name, "_T T int4 ... > _T", OfArray), Lax(Name, "jsonb jsonb ... > jsonb", OfJsonb)];

    private static object OfArray(PgArguments a)
    {
        RequireSubscripts(a);
        if (a.Count > 3 || a[0] is PgMatrix) return MatrixFunctions.Assign(a);
        if (a.Whole(2) < 1 || (a.List(0) is [] && a.Whole(2) > 1)) throw PgError.NotServed("an array whose lower bound is not 1");
        return With([.. a.List(0)], (int)a.Whole(2) - 1, _ => a[1], a.Run);
    }

    private static string OfJsonb(PgArguments a)
    {
        RequireSubscripts(a);
        return Assigned(a.Text(0, a.Types[2].IsInteger ? "[]" : "{}"), a, 2);
    }

    /// <param name="json">Null: the path does not exist yet.</param>
    private static string Assigned(string? json, PgArguments a, int subscript)
    {
        if (subscript == a.Count) return a.Text(1, "null");
        var key = a.Shown(subscript)!;
        var isIndex = int.TryParse(key, CultureInfo.InvariantCulture, out var index);
        var container = PgJson.Parse(json ?? (isIndex ? "[]" : "{}"));
        if (container.ValueKind == JsonValueKind.Object)
        {
            var value = Assigned(container.TryGetProperty(key, out var old) ? old.GetRawText() : null, a, subscript + 1);
            return PgJson.ObjectOf(container.EnumerateObject().Select(member => (member.Name, member.Value.GetRawText())).Append((key, value)));
        }

        if (container.ValueKind != JsonValueKind.Array) throw PgError.BadArgument("cannot assign to a subscript of a scalar");
        if (!isIndex) throw PgError.BadText(PgType.Int4, key);
        if (index < 0) index = json is null ? 0 : index + container.GetArrayLength();
        if (index < 0) throw PgError.BadArgument($"the subscript {key} is out of range");
        var items = With([.. container.EnumerateArray().Select(item => item.GetRawText())], index, item => Assigned((string?)item, a, subscript + 1), a.Run);
        return PgJson.ArrayOf(items.Select(item => (string?)item ?? "null"));
    }

    /// <summary>Fills a gap before the index with nulls.</summary>
    private static List<object?> With(List<object?> items, int index, Func<object?, object?> change, SqlRun run)
    {
        run.Make(16L * index);
        while (items.Count <= index) items.Add(null);
        items[index] = change(items[index]);
        return items;
    }

    private static void RequireSubscripts(PgArguments a)
    {
        if (a.From(2).Any(index => a[index] is null)) throw PgError.Of("22004", "a subscript in an assignment must not be null");
    }
}
