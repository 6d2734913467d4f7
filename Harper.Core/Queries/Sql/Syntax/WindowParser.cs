namespace Harper.Core.Sql.Syntax;

/// <summary>Parses what follows OVER, and the windows that WINDOW names.</summary>
internal sealed class WindowParser(SqlTokens tokens, ExpressionParser expressions)
{
    private static readonly string[] Clauses = ["PARTITION", "ROWS", "RANGE", "GROUPS"];

    public (string Name, Window Window) Named()
    {
        var name = tokens.Name("the name of a window");
        tokens.Expect("AS");
        return (name, Parse());
    }

    public Window Parse()
    {
        var at = tokens.Current.At;
        if (!tokens.Take("(")) return new Window(at, tokens.Name("a window"), [], [], null);
        var name = tokens.IsAtName && !Clauses.Any(tokens.Current.Is) ? tokens.Name("a window") : null;
        var queries = expressions.Queries;
        return tokens.Before(")", new Window(at, name, queries.By("PARTITION", expressions.Parse), queries.By("ORDER", queries.Order), Frame()));
    }

    private Frame? Frame()
    {
        var at = tokens.Current.At;
        if (tokens.TakeAny("ROWS", "RANGE", "GROUPS") is not { } word) return null;
        var unit = Enum.Parse<FrameUnit>(word, ignoreCase: true);
        var frame = tokens.Take("BETWEEN") ? new Frame(unit, tokens.Before("AND", Edge(unit)), Edge(unit)) : new Frame(unit, Edge(unit), default);
        return frame.Start.Offset == double.PositiveInfinity || frame.End.Offset == double.NegativeInfinity || SideOf(frame.Start) > SideOf(frame.End)
            ? throw tokens.Source.Invalid(at, "this frame ends before it begins: name the earlier edge first") : frame;

        static int SideOf(FrameEdge edge) => Math.Sign(edge.Offset + edge.Months);
    }

    private FrameEdge Edge(FrameUnit unit)
    {
        var at = tokens.Current.At;
        if (tokens.Take("CURRENT")) return tokens.Before("ROW", default(FrameEdge));
        var edge = tokens.Take("UNBOUNDED") ? new FrameEdge(double.PositiveInfinity) : unit != FrameUnit.Range ? new FrameEdge(expressions.Count())
            : expressions.Parse() switch
            {
                Literal { Value: double distance and >= 0 } => new FrameEdge(distance),
                Call { Name: Intervals.Name, Arguments: [Literal { Value: double months and >= 0 }, Literal { Value: double rest and >= 0 }] } =>
                    new FrameEdge(rest, months),
                _ => throw tokens.Source.Invalid(at, "expected a number or an INTERVAL, 0 or more"),
            };
        var side = tokens.TakeAny("PRECEDING", "FOLLOWING") ?? throw tokens.Expected("PRECEDING or FOLLOWING");
        return side == "FOLLOWING" ? edge : new FrameEdge(-edge.Offset, -edge.Months);
    }
}
