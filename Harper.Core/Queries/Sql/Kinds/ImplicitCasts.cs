using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Kinds;

/// <summary>
/// Rewrites a comparison so that its sides have one type, and it finds what a search would (ADR 29).
/// <see cref="Coercion"/> decides what a constant equals. This pass says that in calls which the planner and other nodes know.
/// </summary>
internal sealed partial class ImplicitCasts(ColumnBinder binder)
{
    /// <summary>The call that reads a column with unconverted values in its declared type.</summary>
    public const string Converting = "(declared)";

    private readonly SqlRun _run = binder.Scope.Run;

    public static bool AppliesTo(Call call) => call.IsComparison || call.Name == AnyElement;

    /// <summary>A column as the whole statement sees it: a "10115" from before its attribute became an Int is read as 10115.</summary>
    public static Expression OfColumn(Field column, TableDefinition table)
    {
        // An ID keeps its numbers. Without a type, its constants are not all cast to texts, and both candidates can be sought.
        if (column.Type == "ID" && FormerValues.MayHaveNumberIds(table, column.Name)) return column with { Type = null };
        if (FormerValues.TypeOf(table, column.Name) is not { } type) return column;
        var convert = new SqlFunction(Converting, 1, 1, (values, _) => Converted(values[0], type));
        return new Call(column.At, Converting, [column]) { Function = convert, Time = column.Time, Declared = column.Declared };
    }

    /// <summary>The column as it is stored, if the value is one that <see cref="OfColumn"/> converts. Otherwise the value itself.</summary>
    public static Expression Stored(Expression value) => value is Call { Name: Converting, Arguments: [var column] } ? column : value;

    /// <summary>The comparator of a search for a sign.</summary>
    /// <param name="isMirrored">The constant stands before the sign, as in <c>5 &lt; age</c>.</param>
    public static Comparator ComparatorOf(string sign, bool isMirrored = false) => (sign, isMirrored) switch
    {
        ("<", false) or (">", true) => Comparator.LessThan,
        ("<=", false) or (">=", true) => Comparator.LessThanEqual,
        (">", false) or ("<", true) => Comparator.GreaterThan,
        (">=", false) or ("<=", true) => Comparator.GreaterThanEqual,
        ("<>", _) => Comparator.NotEqual,
        _ => Comparator.Equals,
    };

    /// <param name="call">Its arguments are bound.</param>
    public Call Apply(Call call)
    {
        if (call.IsComparison && RankedValues.Compared(call, _run.Text) is { } ranked) return ranked;

        // 1. Times and lengths get one unit.          born > '2024-03-10'     becomes  born > 1710028800000
        if (call.IsComparison) call = TimeComparisons.Aligned(call, _run.Text);

        // 2. Sides of several types are taken apart.  '7' IN (age, name)      becomes  '7' = age OR '7' = name
        if (InPairs(call) is { } pairs) return pairs;

        // 3. Constants become their candidates.       home->owner = 7         becomes  home->owner IN ('7', 7)
        //                                             '7' < ANY(ages)         becomes  7 < ANY(ages)
        call = call.IsComparison ? WithCandidates(call) : WithCandidatesOfElements(call);

        // 4. A time also finds dates without a type.  at = '2024-03-10'       becomes  at = 1710028800000, in rows where at is a date
        return StoredDates.Compared(call, binder);
    }

    private static object? Converted(object? value, FieldType type) =>
        SqlCodec.Encode(value) is var stored && DeclaredForm.Differs(stored, type)
            ? SqlCodec.Decode(DeclaredForm.Of(stored.ToArray(), type).Span)
            : value;

    private static string? PlainName(FieldType? type) => type is { Fields: null, Values: null, Element: null } ? type.Name : null;

    private static CoercionRules RulesFor(Expression subject, string sign)
    {
        // As in the original, 'true' also stands for the truth. In IN a text also stands for its number, because clients quote every key.
        var untyped = sign == "IN" ? CoercionRules.TextAsTruth | CoercionRules.TextAsNumber : CoercionRules.TextAsTruth;
        var rules = subject is Field { Type: null or "Any", Declared: not { Name: "ID" } } ? CoercionRules.Sql | untyped : CoercionRules.Sql;
        var isConverted = Stored(subject) is Field { Type: not (null or "Any") } || subject.Time == TimeKind.Digits;
        return isConverted ? rules | CoercionRules.OnlyDeclaredKind : rules;
    }

    /// <summary>A computed or nested number may be a text, so it is read as a number, and so are the texts beside it.</summary>
    private static Call WithNumbersRead(Call call)
    {
        if (!Array.Exists(call.Arguments, side => side.Time == TimeKind.Digits)) return call;
        return call with { Arguments = Array.ConvertAll(call.Arguments, AsNumber) };
    }

    private static Expression AsNumber(Expression side) =>
        side is Literal { Value: string text } literal ? literal with { Value = SqlValue.Numeric(text) ?? text } : Forms.AsNumber(side);

    private static Call Equality(Call call, Expression subject, ComparedSide[] others)
    {
        var cast = WithNumbersRead(call with { Arguments = [subject, .. others.Select(side => side.All[0])] });
        var listed = cast.Arguments.OfType<Literal>().Select(literal => literal.Value).ToHashSet();
        var further = others.Where(side => side.IsChanged).SelectMany(side => side.All).Where(one => listed.Add(((Literal)one).Value)).ToList();
        if (further.Count == 0) return cast;
        var among = new Call(call.At, "IN", [.. cast.Arguments, .. further]);
        return call.Name == "<>" ? new Call(call.At, "NOT", [among]) : among;
    }

    private static string NameOf(Expression value) => Stored(value) switch
    {
        Field field => field.Name,
        Call { Name: "->", Arguments: [var whole, Literal { Value: string name }] } => $"{NameOf(whole)}->{name}",
        Call { Name: "->", Arguments: [var list, _] } => NameOf(list),
        _ => "this value",
    };

    /// <summary>The subject is the value with which the constants are compared.</summary>
    private Call WithCandidates(Call call)
    {
        var place = Array.FindIndex(call.Arguments, side => !ComparedSide.IsConstant(side));
        if (place < 0 || (place > 0 && call.Name is "IN" or "BETWEEN")) return WithNumbersRead(call);
        var subject = call.Arguments[place];
        var isEquality = call.Name is "=" or "<>" or "IN";

        // A column that has its type carries it to other nodes, and each node casts the constant itself: see Formulas.Constant.
        var hasType = subject is Field { Type: not (null or "Any") };
        var type = PlainName(subject.Declared);
        if (hasType ? type != "Float" : type is null && !(isEquality && subject is Field)) return WithNumbersRead(call);
        var sides = SidesOf(call, subject);
        var hasSeveral = Array.Exists(sides, side => side.All.Length > 1);
        if (hasType && !hasSeveral) return WithNumbersRead(call);

        foreach (var side in sides) CheckType(side, subject, call.Name);
        if (!Array.Exists(sides, side => side.IsChanged)) return WithNumbersRead(call);

        // Drop the column's type, or each candidate would be cast to the same float.
        if (hasSeveral && Stored(subject) is Field { Type: "Float" } column)
            subject = subject.Replace(part => part == column ? column with { Type = null } : null);
        return isEquality ? Equality(call, subject, [.. sides.Where((_, at) => at != place)]) : Range(call, subject, place, sides);
    }

    private ComparedSide[] SidesOf(Call call, Expression subject)
    {
        var (type, rules) = (PlainName(subject.Declared), RulesFor(subject, call.Name));
        return Array.ConvertAll(call.Arguments, side => ComparedSide.Of(side, type, rules, _run));
    }

    private Call Range(Call call, Expression subject, int place, ComparedSide[] sides)
    {
        var bounds = sides.Select((side, at) => at == place ? subject : side.BoundFor(ComparatorAt(at)));
        var cast = WithNumbersRead(call with { Arguments = [.. bounds] });
        if (!Array.Exists(sides, side => side.IsBoundAsWritten)) return cast;

        // A number in an ID has no order with '7', so for such a row the comparison with the written 7 decides.
        foreach (var side in sides.Where(side => side.Written is not Literal)) binder.Again(side.Written);
        var written = WithNumbersRead(call);
        var exact = new Call(call.At, "COALESCE", [cast, written]);
        var canUseIndex = subject is Field && sides.Count(side => side.Written is not Literal) == 1;

        // The first part changes no answer, but an index can serve it.
        return canUseIndex ? new Call(call.At, "AND", [new Call(call.At, "OR", [cast, written]), exact]) : exact;

        Comparator ComparatorAt(int at) => call.Name == "BETWEEN" ? ComparatorOf(at == 1 ? ">=" : "<=") : ComparatorOf(call.Name, isMirrored: at == 0);
    }

    /// <summary>No value is greater or less than a text that cannot have its type, so the comparison would silently find nothing.</summary>
    private void CheckType(ComparedSide side, Expression subject, string sign)
    {
        var type = PlainName(subject.Declared);
        if (side is not { IsCast: false, Written: Literal { Value: string text } } || !(TypedValue.IsNumber(type) || type is "Date" or "Boolean")) return;
        if (sign is "=" or "IN" || (sign == "<>" && (text.Length == 0 || subject is not Call { Name: "->" }))) return;
        throw _run.Text.Invalid(side.Written.At, $"'{SqlText.Short(text)}' cannot be compared with {NameOf(subject)}, which has the type {type}");
    }
}
