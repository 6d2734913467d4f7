using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>Evaluates the JSONata of SEARCH_JSON. A step is applied to each element of a list. One finding is the value itself, and several are a list.</summary>
internal sealed class JsonSearch(object? root, SqlRun run)
{
    /// <summary>No finding, which JSONata tells from a null that was found.</summary>
    private static readonly object Nothing = new();

    public static object? Find(string expression, object? value, SqlRun run)
    {
        var found = new JsonSearch(value, run).Evaluate(run.Compiled("JSONata", expression, static (_, text) => new JsonSearchParser(text).Parse()), value);
        return found == Nothing ? null : found;
    }

    private static object?[] Items(object? value) => value as object?[] ?? (value == Nothing ? [] : [value]);

    private static bool IsTrue(object? value) => value switch
    {
        object?[] list => Array.Exists(list, IsTrue),
        SqlObject members => members.Count > 0,
        _ => value != Nothing && Truth(value) == true,
    };

    private static IEnumerable<object?> Descendants(object? value) => value switch
    {
        object?[] list => list.SelectMany(Descendants),
        SqlObject members => members.Values.SelectMany(Descendants).Prepend(value),
        _ => [value],
    };

    private object? Evaluate(JsonStep step, object? here)
    {
        run.Host.CheckDeadline();
        return step.Kind switch
        {
            "value" => step.Value,
            "$" => here,
            "$$" => root,
            "()" => Part(0),
            "name" or "members" when here is object?[] list => Gather(list.Select(item => Evaluate(step, item))),
            "name" => here is SqlObject members && members.TryGetValue((string)step.Value!, out var member) ? member : Nothing,
            "members" => here is SqlObject members ? Gather(members.Values) : Nothing,
            "**" => Gather(Descendants(here)),
            "." => Gather(Items(Part(0)).Select(item => Evaluate(step.Parts[1], item)), flatten: step.Parts[1].Kind != "list"),
            "filter" => Filter(Items(Part(0)), step.Parts[1]),
            "list" => step.Parts.SelectMany((part, index) => part.Kind == "list" ? [Part(index)] : Items(Part(index))).Select(Counted).ToArray(),
            "object" => ObjectOf(step.Parts, here),
            "?" => Part(IsTrue(Part(0)) ? 1 : 2),
            "and" => IsTrue(Part(0)) && IsTrue(Part(1)),
            "or" => IsTrue(Part(0)) || IsTrue(Part(1)),
            "call" => Counted(Call((string)step.Value!, step.Parts.Length == 0 ? [here] : Array.ConvertAll(step.Parts, part => Evaluate(part, here))) ?? Nothing),
            _ => Binary(step.Kind, Part(0), Part(1)),
        };

        object? Part(int index) => Evaluate(step.Parts[index], here);
    }

    private object? Counted(object? value)
    {
        run.Make(Size(value));
        return value;
    }

    private object? Gather(IEnumerable<object?> findings, bool flatten = true)
    {
        var found = findings.Where(finding => finding != Nothing).Select(Counted).ToArray();
        if (flatten && found.Length > 1) found = [.. found.SelectMany(Items)];
        return found switch { [] => Nothing, [var only] => only, _ => found };
    }

    /// <summary>A number chooses the element at that place, counted from the end if it is negative.</summary>
    private object? Filter(object?[] items, JsonStep test) => Gather(items.Where((item, index) => Evaluate(test, item) switch
    {
        double place => Math.Floor(place) == (place < 0 ? index - items.Length : index),
        object?[] places when Array.TrueForAll(places, place => place is double) => Array.Exists(places, place => (double)place! == index || (double)place == index - items.Length),
        var truth => IsTrue(truth),
    }), flatten: false);

    private SqlObject ObjectOf(JsonStep[] parts, object? here)
    {
        var members = new SqlObject();
        for (var index = 0; index < parts.Length; index += 2)
            if (Evaluate(parts[index], here) is string name && Evaluate(parts[index + 1], here) is var value && value != Nothing) members[name] = Counted(value);
        return members;
    }

    private object? Binary(string sign, object? left, object? right) => sign switch
    {
        "&" => TextFunctions.Join("", new[] { left, right }.Where(part => part != Nothing), run),
        "+" or "-" or "*" or "/" or "%" => SqlOrder.IsNumber(left) && SqlOrder.IsNumber(right) ? SqlFunction.Find(sign)!.Apply([left, right], run) : Nothing,
        _ when left == Nothing || right == Nothing => false,
        "in" => Array.Exists(Items(right), item => SqlOrder.Compare(item, left) == 0),
        "=" or "!=" => (SqlOrder.Compare(left, right) == 0) == (sign == "="),
        _ => Operators.Comparison(sign)(left, right) == true,
    };

    /// <summary>Null: no finding.</summary>
    private object? Call(string name, object?[] values)
    {
        var (first, second) = (values[0] == Nothing ? null : values[0], values.ElementAtOrDefault(1));
        var items = Items(values[0]);
        return name switch
        {
            "count" => (double)items.Length,
            "exists" => values[0] != Nothing,
            "boolean" or "not" => values[0] == Nothing ? null : IsTrue(first) == (name == "boolean"),
            "sum" => first is null ? null : Of(items.Sum(Number)),
            "min" => Of(items.Min(Number)),
            "max" => Of(items.Max(Number)),
            "average" => Of(items.Average(Number)),
            "string" => Text(first),
            "number" => Numeric(first),
            "length" => (double?)(first as string)?.Length,
            "lowercase" => (first as string)?.ToLowerInvariant(),
            "uppercase" => (first as string)?.ToUpperInvariant(),
            "substring" => first is string text ? TextFunctions.Part(text, Number(second), values.Length > 2 ? Number(values[2]) : text.Length) : null,
            "contains" => first is string text && second is string sought ? TextFunctions.IndexOf(text, sought) >= 0 : null,
            "join" => first is null ? null : TextFunctions.Join(second as string ?? "", items, run),
            "keys" => Gather(items.OfType<SqlObject>().SelectMany(members => members.Keys).Distinct()),
            "distinct" => first is object?[] list ? list.Distinct(SqlOrder.Equality).ToArray() : first,
            _ => throw new FormatException($"the function ${name} is not supported"),
        };
    }
}
