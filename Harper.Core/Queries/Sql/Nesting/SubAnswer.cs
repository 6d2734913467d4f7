using Harper.Core.Operations;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Keeping;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>What an expression needs to know of the rows that one run of a sub-select gave.</summary>
internal abstract class SubAnswer(RowRoom room)
{
    private long _bytes;

    public virtual long Bytes => _bytes;

    /// <param name="readers">For each value that is compared, how both sides are read; null: as they are.</param>
    public static SubAnswer Begin(int at, SubQuery query, Func<object?, object?>?[] readers, RowRoom room) => query.Kind switch
    {
        SubQueryKind.Value => new OneValue(at, room),
        SubQueryKind.Exists => new Existence(room),
        SubQueryKind.List => new Listed(room),
        _ => query.Sign == "=" ? new ValueSet(readers, room) : new Extremes(query.Sign, readers[0], room),
    };

    public virtual ValueTask FillAsync(RowSource rows, StatementState state) => state.ReadAsync(rows, Add);

    public abstract object? For(object?[] compared);

    public void Hold(long bytes)
    {
        _bytes += bytes;
        room.Hold(bytes);
    }

    public virtual void Clear() => Hold(-_bytes);

    /// <returns>Whether a further row could change the answer.</returns>
    protected abstract bool Add(object?[] row);

    /// <summary>As in PostgreSQL, the error of a subquery is raised only where its result is used.</summary>
    public sealed class Failed(OperationError error, RowRoom room) : SubAnswer(room)
    {
        /// <summary>About the bytes of an exception with its stack trace.</summary>
        public const int Size = 2048;

        public override object? For(object?[] compared) => throw error;

        protected override bool Add(object?[] row) => false;
    }

    private sealed class OneValue(int at, RowRoom room) : SubAnswer(room)
    {
        private readonly SqlText _text = room.Run.Text;
        private object? _value;
        private int _rows;

        /// <summary>Too many rows are a mistake only if the value is used.</summary>
        public override object? For(object?[] compared) =>
            _rows < 2 ? _value : throw _text.Invalid(at, "this SELECT stands for one value, but gives several rows: use IN, an aggregate or LIMIT 1");

        protected override bool Add(object?[] row)
        {
            Hold(SqlValue.Size(_value = row[0]));
            return ++_rows < 2;
        }
    }

    private sealed class Existence(RowRoom room) : SubAnswer(room)
    {
        private bool _exists;

        public override object? For(object?[] compared) => SqlValue.Of(_exists);

        protected override bool Add(object?[] row) => !(_exists = true);
    }

    private sealed class Listed(RowRoom room) : SubAnswer(room)
    {
        private readonly List<object?> _values = [];
        private object?[]? _whole;

        public override object? For(object?[] compared) => _whole ??= [.. _values];

        protected override bool Add(object?[] row)
        {
            Hold(SqlValue.Size(row[0], depth: 0) + 16);
            _values.Add(row[0]);
            return true;
        }
    }

    /// <summary>A comparison other than = holds for any value if it holds for the least or the greatest of some kind.</summary>
    private sealed class Extremes(string sign, Func<object?, object?>? read, RowRoom room) : SubAnswer(room)
    {
        private readonly List<(object? Least, object? Greatest)> _kinds = [];
        private readonly Func<object?, object?, bool?> _compare = Operators.Comparison(sign);

        public override object? For(object?[] compared)
        {
            var value = read is null ? compared[0] : read(compared[0]);
            return SqlValue.Of(_kinds.Aggregate((bool?)false, (any, kind) => any | _compare(value, kind.Least) | _compare(value, kind.Greatest)));
        }

        public override async ValueTask FillAsync(RowSource rows, StatementState state)
        {
            await base.FillAsync(rows, state).ConfigureAwait(false);
            Hold(_kinds.Sum(kind => SqlValue.Size(kind.Least) + SqlValue.Size(kind.Greatest)));
        }

        protected override bool Add(object?[] row)
        {
            var value = read is null ? row[0] : read(row[0]);
            var known = _kinds.FindIndex(kind => value is null ? kind.Least is null : SqlOrder.Between(value, kind.Least) is not null);
            if (known < 0) _kinds.Add((value, value));
            else _kinds[known] = (Operators.Less(_kinds[known].Least, value), Operators.Greater(_kinds[known].Greatest, value));
            return true;
        }
    }
}
