using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Sql.Nesting;

namespace Harper.Core.Sql.Postgres;

/// <summary>The three-valued logic of paths, in which null stands for unknown.</summary>
internal sealed partial class SqlJsonPathRun
{
    /// <summary>Strict mode reads all items, so that it meets every error.</summary>
    public bool Exists(IEnumerable<JsonElement> items) => path.IsLax ? items.Any() : items.Aggregate(false, (_, _) => true);

    private bool? Compare(PathNode.Predicate test, JsonElement left, JsonElement right)
    {
        var text = left.ValueKind == JsonValueKind.String ? left.GetString() : null;
        if (test.Pattern is { } pattern) return text is null ? null : pattern.IsMatch(text, run);
        if (test.Sign == "starts") return right.ValueKind == JsonValueKind.String ? text?.StartsWith(right.GetString()!, StringComparison.Ordinal) : null;
        if ((left.ValueKind == JsonValueKind.Null) != (right.ValueKind == JsonValueKind.Null)) return test.Sign == "!=";
        if (OrderOf(left, right) is not { } order) return null;
        return test.Sign switch { "==" => order == 0, "!=" => order != 0, "<" => order < 0, "<=" => order <= 0, ">" => order > 0, _ => order >= 0 };
    }

    private static int? OrderOf(JsonElement left, JsonElement right) => (left.ValueKind, right.ValueKind) switch
    {
        (JsonValueKind.Null, JsonValueKind.Null) => 0,
        (JsonValueKind.Number, JsonValueKind.Number) => NumberOf(left)!.CompareTo(NumberOf(right)!),
        (JsonValueKind.String, JsonValueKind.String) =>
            Encoding.UTF8.GetBytes(left.GetString()!).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(right.GetString()!)),
        (JsonValueKind.True or JsonValueKind.False, JsonValueKind.True or JsonValueKind.False) => left.GetBoolean().CompareTo(right.GetBoolean()),
        _ => null,
    };

    private bool? Test(PathNode node, Scope scope)
    {
        StatementState.CheckStack();
        var test = (PathNode.Predicate)node;
        try
        {
            var left = test.Left is PathNode.Predicate ? Test(test.Left, scope) : null;
            return test.Sign switch
            {
                "&&" => left == false ? false : left & Test(test.Right!, scope),
                "||" => left == true ? true : left | Test(test.Right!, scope),
                "!" => !left,
                "unknown" => left is null,
                "exists" => Exists(Evaluate(test.Left, scope)),
                _ => TestPairs(test, scope),
            };
        }
        catch (OperationError error) when (PgError.IsDataException(error))
        {
            return null;
        }
    }

    /// <summary>Any pair of items may satisfy a comparison. In strict mode all pairs must be comparable.</summary>
    private bool? TestPairs(PathNode.Predicate test, Scope scope)
    {
        var others = test.Right is null ? [default] : Buffered(test.Sign == "starts" ? Evaluate(test.Right, scope) : Unwrapped(test.Right, scope));
        bool? result = false;
        foreach (var left in Unwrapped(test.Left, scope))
        {
            foreach (var right in others)
            {
                run.Host.CheckDeadline();
                var holds = Compare(test, left, right);
                if (holds is null && !path.IsLax) return null;
                result |= holds;
            }
        }

        return result;
    }

    private List<JsonElement> Buffered(IEnumerable<JsonElement> items)
    {
        List<JsonElement> buffer = [];
        foreach (var item in items)
        {
            if (buffer.Count > 0) run.Make(ItemBytes + JsonMarshal.GetRawUtf8Value(item).Length);
            buffer.Add(item);
        }

        return buffer;
    }
}
