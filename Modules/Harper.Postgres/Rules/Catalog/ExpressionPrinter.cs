using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Prints a stored expression as PostgreSQL does, because tools take these texts apart and compare them with their models. For a varchar,
/// <c>state IN ('a', 'b')</c> becomes <c>((state)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[]))</c>.
/// </summary>
/// <param name="isPretty">It leaves out most parentheses that are not needed.</param>
internal sealed class ExpressionPrinter(PgTable table, PgContext context, bool isPretty)
{
    private static readonly string[] WithoutParentheses =
    [
        "current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "current_user", "session_user", "current_role",
        "current_catalog", "user",
    ];

    /// <summary>How tightly a printed expression holds together, from least to most.</summary>
    private enum Binding { Quantified, Or, And, Test, Operator, Sum, Product, Cast, Atom, Call }

    /// <summary>The type of VALUE, if the expressions are those of a domain.</summary>
    public PgType? DomainBase { get; init; }

    /// <summary>The expression names its columns through OLD and NEW.</summary>
    public bool IsOfTrigger { get; init; }

    /// <param name="column">The type of the column whose default it is.</param>
    public string Print(string expression, PgType? column = null) => Assigned(StoredText.Parse(expression), column).Text;

    /// <summary>As it stands in CREATE INDEX.</summary>
    public string Part(IndexPart part) => part.Expression is null ? PgNames.Quoted(part.Column!)
        : Typed(Print(StoredText.Parse(part.Expression.Text).WithoutCollation())) is var value && value.Binding == Binding.Call
            ? value.Text : $"({value.Text})";

    public PgType TypeOf(IndexPart part) =>
        part.Expression is null ? table.Find(part.Column!)!.Type : Typed(Print(StoredText.Parse(part.Expression.Text))).Type;

    private static PgType CommonOf(IEnumerable<Printed> values) => PgCasts.Common(values.Select(value => value.Type)) ?? PgType.Unknown;

    private static string Listed(IEnumerable<Printed> values) => string.Join(", ", values.Select(value => value.Text));

    /// <summary>PostgreSQL has operators for such pairs, so it converts neither side.</summary>
    private static bool AreKin(PgType one, PgType other) => (one.Form == other.Form && one.Form is PgForm.Whole or PgForm.Float or PgForm.Time)
        || (one, other) == (PgType.Identifier, PgType.Text) || (one, other) == (PgType.Text, PgType.Identifier);

    private Printed Print(PgTerm term) => term switch
    {
        PgTerm.Constant constant when constant.Type == PgType.Unknown => new("", PgType.Unknown) { Untyped = constant },
        PgTerm.Constant constant => Constant(PgText.Of(constant.Value!, constant.Type, context), constant.Type),
        PgTerm.Named when DomainBase is not null => new("VALUE", DomainBase),
        PgTerm.Member member => Field(Print(member.Value), member),
        PgTerm.Named { Path: [var row, var name] } when IsOfTrigger && name.Among(table.Columns, column => column.Name) is [var column] =>
            new($"{row.Value}.{PgNames.Quoted(column.Name)}", column.Type),
        PgTerm.Named { Path: [var row] } when IsOfTrigger => new($"{row.Value}.*", table.RowType()!),
        PgTerm.Star { Table: [var row] } when IsOfTrigger => new($"{row.Value}.*", table.RowType()!),
        PgTerm.Named named when named.Path[^1].Among(table.Columns, column => column.Name) is [var column] => new(PgNames.Quoted(column.Name), column.Type),
        PgTerm.Cast cast => Cast(cast),
        PgTerm.Function { Path: [_, _] path } call when RoutineLookup.Named(context.Catalog, path) is [var routine] => Routine(call, routine),
        PgTerm.Function call => Function(call.Name, Array.ConvertAll(call.Arguments, Print)),
        PgTerm.Quantified among => Quantified(Print(among.Value), among.Sign, among.IsAll, Print(among.Among)),
        PgTerm.Operator { Sign: "not", Sides: [PgTerm.Operator { Sign: "in" or "same" or "true" or "false" } test] } =>
            Operator("not " + test.Sign, Array.ConvertAll(test.Sides, Print)),
        PgTerm.Operator applied => Operator(applied.Sign, Array.ConvertAll(applied.Sides, Print)),
        _ => throw PgError.NotServed($"printing this expression of the table {table.Name}"),
    };

    private static Printed Field(Printed row, PgTerm.Member member) => new(
        $"({row.Text}).{(member.IsStar ? "*" : PgNames.Quoted(member.Name.Value))}",
        Array.Find(row.Type.Fields, field => field.Name == member.Name.Value).Type?.Base ?? PgType.Unknown);

    private Printed Row(PgTerm.Operator row, PgType type) =>
        new($"ROW({Listed(row.Sides.Zip(type.Fields, (side, field) => Assigned(side, field.Type.Base)))})", type);

    /// <summary>A constant takes the type of the column or field that it is assigned to.</summary>
    private Printed Assigned(PgTerm term, PgType? target)
    {
        if (term is PgTerm.Operator { Sign: "row" } row && row.Sides.Length == target?.Fields.Length) return Row(row, target);
        return Print(term) is var value && target is not null && value.Untyped is not null ? As(value, target) : Typed(value);
    }

    private Printed Operator(string sign, Printed[] sides) => (sign, sides) switch
    {
        ("and", _) => Test(string.Join(" AND ", sides.Select(side => Within(As(side, PgType.Bool), Binding.And))), Binding.And),
        ("or", _) => Test(string.Join(" OR ", sides.Select(side => Within(As(side, PgType.Bool), Binding.Or))), Binding.Or),
        ("not", [var test]) => Test("NOT " + Within(As(test, PgType.Bool), Binding.Test), Binding.Test),
        ("null" or "notnull" or "true" or "false" or "not true" or "not false", [var value]) =>
            Test($"{Within(Typed(value), Binding.Operator)} IS {(sign == "notnull" ? "NOT NULL" : sign.ToUpperInvariant())}", Binding.Test),
        ("same", _) => Operator("not", [Operator("not same", sides)]),
        ("not same", _) => Comparison("IS DISTINCT FROM", sides),
        ("in" or "not in", [_, _]) => Comparison(sign == "in" ? "=" : "<>", sides),
        ("in" or "not in", [var value, .. var items]) => Quantified(value, sign == "in" ? "=" : "<>", isAll: sign != "in", ArrayOf(items, CommonOf(sides))),
        ("collate", [var value, var name]) =>
            new($"({Within(Typed(value), Binding.Cast)} COLLATE {PgNames.Quoted(name.Written!)})", Typed(value).Type),
        ("array", _) => ArrayOf(sides, CommonOf(sides)),
        ("row", _) => new($"ROW({Listed(sides.Select(Typed))})", PgType.Record),
        ("case", _) => Case(sides),
        ("[]" or "[:]", [var list, .. var places]) => new(
            $"{(list.Binding == Binding.Atom ? list.Text : $"({list.Text})")}[{string.Join(':', places.Select(place => Typed(place).Text))}]",
            sign == "[]" ? list.Type.Element ?? list.Type : list.Type),
        ("similar" or "!similar", _) or (_, [_, _, _]) => Pattern(sign, Array.ConvertAll(sides, side => Within(As(side, PgType.Text), Binding.Cast))),
        _ => Comparisons.Has(sign) ? Comparison(sign, sides) : Computed(sign, sides),
    };

    private Printed Computed(string sign, Printed[] sides)
    {
        (sides, var result) = Chosen(sign, sides);
        if (sides is not [var left, var right]) return Compound($"{sign} {Within(sides[0], Binding.Cast)}", result, Binding.Operator);
        var binding = sign switch { "+" or "-" => Binding.Sum, "*" or "/" or "%" => Binding.Product, _ => Binding.Operator };
        var (least, leastRight) = binding == Binding.Operator ? (Binding.Cast, Binding.Cast) : (binding, binding + 1);
        return Compound($"{Within(left, least)} {sign} {Within(right, leastRight)}", result, binding);
    }

    private Printed Comparison(string sign, Printed[] sides)
    {
        var type = ComparedAs(sides[0].Type, sides[1].Type);
        var texts = sides.Select(side => Within(AreKin(side.Type, type) ? side : As(side, type), Binding.Cast));
        return Test(string.Join($" {sign} ", texts), Binding.Operator);
    }

    private Printed Quantified(Printed value, string sign, bool isAll, Printed list)
    {
        var type = ComparedAs(value.Type, list.Type.Element ?? PgType.Unknown);
        if (!AreKin(value.Type, type)) value = As(value, type);
        if (type.ArrayOrNone is { } array && !AreKin(list.Type.Element ?? list.Type, type)) list = As(list, array);
        return Test($"{Within(value, Binding.Cast)} {sign} {(isAll ? "ALL" : "ANY")} ({Typed(list).Text})", Binding.Quantified);
    }

    /// <summary>A varchar has no operators of its own.</summary>
    private static PgType ComparedAs(PgType one, PgType other) =>
        PgCasts.Common([one, other]) is var type && type == PgType.Varchar ? PgType.Text
        : type == PgType.Float4 && (one.Form is PgForm.Whole or PgForm.Numeric || other.Form is PgForm.Whole or PgForm.Numeric) ? PgType.Float8
        : type ?? PgType.Unknown;

    private Printed Pattern(string sign, string[] sides)
    {
        var word = sign.TrimStart('!') switch { "~~" => "LIKE", "~~*" => "ILIKE", _ => "SIMILAR TO" };
        return Test($"{sides[0]} {(sign[0] == '!' ? "NOT " : "")}{word} {string.Join(" ESCAPE ", sides[1..])}", Binding.Operator);
    }

    private Printed ArrayOf(Printed[] items, PgType element) =>
        new($"ARRAY[{Listed(items.Select(item => As(item, element)))}]", (element.Element ?? element).ArrayOrNone ?? PgType.Unknown);

    private Printed Case(Printed[] parts)
    {
        var type = CommonOf(parts.Where((_, place) => place % 2 == 1).Append(parts[^1]));
        var branches = parts[..^1].Chunk(2).Select(pair => $"\n    WHEN {As(pair[0], PgType.Bool).Text} THEN {As(pair[1], type).Text}");
        return new($"\nCASE{string.Concat(branches)}\n    ELSE {As(parts[^1], type).Text}\nEND", type);
    }

    private Printed Function(string name, Printed[] arguments)
    {
        if (name is "coalesce" or "nullif" or "greatest" or "least" && CommonOf(arguments) is var common)
            return new($"{name.ToUpperInvariant()}({Listed(arguments.Select(argument => As(argument, common)))})", common, Binding.Call);
        if (name is "nextval" or "currval" && arguments is [var sequence])
            return new($"{name}({As(sequence, PgType.Regclass).Text})", PgType.Int8, Binding.Call);
        if (WithoutParentheses.Contains(name))
            return new(name.ToUpperInvariant() + (arguments is [] ? "" : $"({Listed(arguments)})"), Chosen(name, []).Result, Binding.Call);
        var (given, result) = Chosen(name, arguments);
        var text = (name, given) switch
        {
            ("extract", [_, var time]) when arguments[0].Written is { } field =>
                $"EXTRACT({(field.All(char.IsAsciiLetter) ? field : StoredText.Literal(field))} FROM {time.Text})",
            ("position", [var whole, var part]) => $"POSITION(({part.Text}) IN ({whole.Text}))",
            ("timezone", [var zone, var time]) => $"({Within(time, Binding.Cast)} AT TIME ZONE {Within(zone, Binding.Cast)})",
            _ => $"{PgNames.Quoted(name)}({Listed(given)})",
        };
        return new(text, result, Binding.Call);
    }

    private Printed Routine(PgTerm.Function call, PgRoutine routine)
    {
        var (catalog, given) = (context.Catalog, Array.ConvertAll(call.Arguments, Print));
        var types = new OverloadResolution(call, Array.ConvertAll(given, one => one.Type), catalog).Match(routine)?.Types;
        var result = routine.Declared.Result.IsPolymorphic() ? PgType.Unknown : routine.TypeOf(routine.Declared.Result, catalog);
        return new($"{RoutinePrinter.NameOf(routine, catalog)}({string.Join(", ", given.Select(Argument))})", result, Binding.Call);

        string Argument(Printed value, int index)
        {
            var name = call.ArgumentNames.ElementAtOrDefault(index - given.Length + call.ArgumentNames.Count);
            var text = types?[index] is { Category: not 'P' } type ? As(value, type).Text
                : value.Untyped is { } constant ? constant.Value is string written ? StoredText.Literal(written) : "NULL" : value.Text;
            return (call.IsVariadic && index == given.Length - 1 ? "VARIADIC " : "") + (name is null ? "" : $"{PgNames.Quoted(name)} => ") + text;
        }
    }

    /// <summary>The arguments as the function takes them, and the type of its result.</summary>
    private (Printed[] Arguments, PgType Result) Chosen(string name, Printed[] arguments)
    {
        if (PgFunction.Choose(name, Array.ConvertAll(arguments, argument => argument.Type)) is not { } choice)
            return (Array.ConvertAll(arguments, Typed), PgType.Unknown);
        var isOperator = PgLexer.IsSign(name[0]);
        return ([.. arguments.Zip(choice.Types, (argument, type) => isOperator && AreKin(argument.Type, type) ? argument : As(argument, type))], choice.Result);
    }

    private Printed Cast(PgTerm.Cast cast)
    {
        var type = (cast.Type.Element ?? cast.Type).Path is not { } path ? cast.Type
            : context.Catalog.FindType(PathOf(path)) is { } found ? cast.Type.Element is null ? found : found.Array : PgType.Text;
        var name = cast.Sizes is [] ? NameOf(type) : type == PgType.Bit ? $"bit({cast.Sizes[0]})" : PgColumnTypes.Of(type, cast.Sizes).ToString();
        if (type.HasDomain) return Converted(Cast(cast with { Type = type.Base }), type.Base, name);
        if (type.IsComposite && cast.Value is PgTerm.Operator { Sign: "row" }) return new($"{Assigned(cast.Value, type).Text}::{name}", type, Binding.Cast);
        if (cast.Value is PgTerm.Operator { Sign: "array", Sides: [] }) return new($"ARRAY[]::{name}", type, Binding.Cast);
        var value = cast is { Value: PgTerm.Operator { Sign: "array" } list } && type.Element is { } element
            && Array.TrueForAll(list.Sides, item => item is PgTerm.Constant) ? ArrayOf(Array.ConvertAll(list.Sides, Print), element) : Print(cast.Value);
        if (cast.Sizes is []) return As(value, type);
        return value.Untyped is { Value: string text } ? new($"{StoredText.Literal(text)}::{name}", type, Binding.Cast) : Converted(Typed(value), type, name);
    }

    private Printed Typed(Printed value) => value.Untyped is null ? value : As(value, PgType.Text);

    private Printed As(Printed value, PgType type) =>
        value.Untyped is { } constant ? Constant(constant.Value is string text ? Normal(text, type) : null, type == PgType.Unknown ? PgType.Text : type)
        : value.Type.Oid == type.Oid || value.Type == PgType.Unknown || type == PgType.Unknown ? value
        : Converted(value, type, NameOf(type));

    private Printed Converted(Printed value, PgType type, string name) =>
        new($"{(isPretty ? Within(value, Binding.Cast) : $"({value.Text})")}::{name}", type, Binding.Cast);

    /// <summary>A number stands bare only if it would be read as its type again.</summary>
    private Printed Constant(string? text, PgType type)
    {
        if (type == PgType.Bool && text is not null) return new(text == "t" ? "true" : "false", type);
        var isBare = text is [>= '0' and <= '9', ..] && (type == PgType.Int4 || (type == PgType.Numeric && text.Contains('.', StringComparison.Ordinal)));
        var typed = $"{(text is null ? "NULL" : StoredText.Literal(text))}::{NameOf(type)}";
        return (isBare ? new Printed(text!, type) : new Printed(typed, type, Binding.Cast)) with { Written = text };
    }

    private string NameOf(PgType type) => context.Catalog.NameOf(type, modifier: -1);

    private string Normal(string text, PgType type)
    {
        if (type == PgType.Regclass)
            return context.Catalog.Find(PathOf(PgNames.Split(text, '.'))) is { } relation ? context.Catalog.NameOf(relation, isShort: true) : text;
        try
        {
            return PgText.Of(PgText.Parse(text, type, context), type, context);
        }
        catch (OperationError)
        {
            // The expression fails when it is computed, but the catalog must still show it.
            return text;
        }
    }

    /// <summary>A stored name means something of the table's own database, whatever the path of the session is.</summary>
    private PgName[] PathOf(string[] names) => [new(table.Home.Database), new(names[^1])];

    private Printed Test(string text, Binding binding) => Compound(text, PgType.Bool, binding);

    private Printed Compound(string text, PgType type, Binding binding) => new(isPretty ? text : $"({text})", type, binding);

    private string Within(Printed value, Binding least) => isPretty && value.Binding < least ? $"({value.Text})" : value.Text;

    private sealed record Printed(string Text, PgType Type, Binding Binding = Binding.Atom)
    {
        /// <summary>A constant that has no text yet, because its use gives it its type.</summary>
        public PgTerm.Constant? Untyped { get; init; }

        /// <summary>The value of a constant.</summary>
        public string? Written { get; init; }
    }
}
