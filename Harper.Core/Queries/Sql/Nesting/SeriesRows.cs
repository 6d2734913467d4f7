using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>The numbers or dates of GENERATE_SERIES.</summary>
internal sealed class SeriesRows(int at, Series series, SelectScope scope) : RowSource
{
    private readonly RowSource _arguments = ListedRows.Computing(series.Arguments, scope);
    private readonly bool _isOfTimes = series.Arguments.Count > 3;

    public override SourceColumn[] Columns => [new SourceColumn("value", Time: KindOf(_arguments.Columns[0].Time))];

    public override IEnumerable<object?[]> Steps => _arguments.Steps;

    private TimeKind KindOf(TimeKind first) => first switch
    {
        _ when _isOfTimes => first.BeginsDay() && TimeArithmetic.IsWholeDays(series.Arguments[^1]) ? TimeKind.Midnight : TimeKind.Number,
        TimeKind.Number or TimeKind.Midnight => TimeKind.Number,
        _ => first == TimeKind.Plain || first.IsLength() ? first : TimeKind.None,
    };

    public override async IAsyncEnumerable<object?[]> ReadAsync()
    {
        var given = await _arguments.ReadAsync().FirstAsync().ConfigureAwait(false);
        if (Array.IndexOf(given, null) >= 0) yield break;
        var numbers = Array.ConvertAll(given, value => SqlValue.Number(_isOfTimes ? DateFunctions.AsTime(value) : value) ?? double.NaN);
        var (first, last, months, step) = (numbers[0], numbers[1], _isOfTimes ? numbers[2] : 0, numbers[series.Arguments.Count - 1]);
        if (Array.Exists(numbers, double.IsNaN) || (months, step) == (0, 0) || months * step < 0)
            throw scope.Run.Text.Invalid(at, "GENERATE_SERIES takes numbers, or two times and an INTERVAL. Its step must lead in one direction");
        for (var count = 0d; ; count++)
        {
            var value = _isOfTimes ? DateFunctions.Shifted(first, count * months, count * step) : first + (count * step);
            if (value is not { } next || (months + step > 0 ? next > last : next < last)) yield break;
            yield return [_isOfTimes ? new SqlDate(next) : next];
        }
    }
}
