using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Collects the constants of a stored expression whose values depend on the session or the clock, and writes them in a form
/// that means the same everywhere. In Tokyo, <c>'2024-01-01'</c> becomes <c>'2024-01-01 00:00:00+09'</c>.
/// It also records what the expression needs.
/// </summary>
internal sealed class BoundConstants(PgContext context)
{
    private readonly List<(int At, string Written, string Bound)> _constants = [];
    private readonly List<(int At, string Id)> _routines = [];

    public bool IsOfDefault { get; init; }

    public ExpressionNeeds? Needs { get; private set; }

    /// <inheritdoc cref="RoutineReferences"/>
    public void AddRoutine(int at, string id) => _routines.Add((at, id));

    public void AddFeature(string? feature) => Needs ??= feature is null ? null : new(feature);

    public void AddCall(string name, PgChoice overload, Typed[] arguments)
    {
        // Release 0.3.0 allows these functions in a view, but cannot compute them for a default.
        if (IsOfDefault && overload.Function.ReadsSession) Needs = new($"a default that calls {name}", Session: true);
        else AddFeature(BaselineCatalog.FeatureOf(name, overload, arguments));
    }

    public void Add(int at, string written, object value, PgType type)
    {
        if (value is PgMatrix) AddFeature(MatrixFunctions.Feature);
        var element = type.Element ?? type;
        if (element == PgType.Timestamptz || element == PgType.TimeTz || element.IsComposite
            || (element.Form == PgForm.Time && !PgTime.IsIso(written)))
            _constants.Add((at, written, PgText.Of(value, type, context)));
        else if (value is PgInterval span && IntervalStyles.DependsOnStyle(written))
            _constants.Add((at, written, span.Stored.ToString()));
    }

    /// <param name="offset">The position of the expression in its statement.</param>
    public string WrittenInto(string expression, int offset = 0)
    {
        var text = new StoredText(expression);
        AddFeature(BaselineSyntax.FeatureOf(expression, text.Tokens));
        var strings = text.Tokens.Where(token => token.Kind == TokenKind.Text).ToList();

        var routines =
            from call in _routines
            let end = text.EndOfPath(call.At - offset)
            select (call.At - offset, text.Tokens.First(token => token.End == end).At, RoutineReferences.QualifierOf(call.Id) + ".");

        // A constant such as "date 'today'" has the position of its type.
        return text.Replaced(routines.Concat(
            from constant in _constants
            let token = strings.Find(one => one.At >= constant.At - offset)
            where token.Value == constant.Written
            select (token.At, token.End, StoredText.Literal(constant.Bound))));
    }
}
