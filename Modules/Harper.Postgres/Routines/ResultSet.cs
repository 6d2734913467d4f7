using Harper.Core.Memory;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Collects the values of a set-returning function.</summary>
internal sealed class ResultSet(MemoryBudget budget) : IDisposable
{
    private const long MaxBytes = 256L << 20, RowBytes = 32;

    private readonly List<object?> _values = [];
    private readonly MemoryLease _lease = new(budget);
    private long _bytes;

    public void Add(object? value)
    {
        _bytes += RowBytes + SqlValue.Size(value);
        if (_bytes > MaxBytes) throw PgError.Of("54000", $"a function returns at most {MaxBytes >> 20} MiB of rows");
        _lease.Need(_bytes);
        _values.Add(value);
    }

    public object?[] ToArray() => [.. _values];

    public void Dispose() => _lease.Dispose();
}
