using System.Globalization;
using System.Numerics;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Sql.Planning;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

internal readonly record struct PointRecord(bool Exists, EncodedRecord Record = default, RecordKey? StoredKey = null, double Version = 0);

/// <summary>A source of a <see cref="PointLookup"/>. It has at most one row.</summary>
internal abstract class PointSource
{
    /// <summary>The columns that the query reads.</summary>
    public List<(string Name, int Slot)> Columns { get; } = [];

    /// <summary>Null for an inner join.</summary>
    public Formula? LeftJoinOn { get; set; }

    /// <inheritdoc cref="PointLookup.TryOpen"/>
    public abstract bool TryOpen();

    /// <summary>Fills its slots in a row that has those of the earlier sources.</summary>
    public abstract ValueTask<PointRecord> ReadAsync(object?[] row);

    /// <summary>The form in which a column of integers or strings stores a value. Null if no stored value can equal it.</summary>
    private static object? Stored(object? value) => value switch
    {
        double number when !double.IsInteger(number) => null,
        double number => Math.Abs(number) < 1L << 53 && number != 0 ? value : SqlValue.Whole(new BigInteger(number)),
        _ => value is string or BigInteger ? value : null,
    };

    private PointRecord Fill(object?[] row, PgTable table, EncodedRecord record, RecordKey? storedKey)
    {
        foreach (var (name, slot) in Columns) row[slot] = table.ValueOf(record, name);
        return new(Exists: true, record, storedKey);
    }

    public class PrimaryKey(PgLowering statement, PgTable table, Formula[] key) : PointSource
    {
        private readonly string? _keyType = table.Definition.KeyType;

        protected PgLowering Statement => statement;

        protected PgTable Table => table;

        protected Formula[] Key => key;

        public override bool TryOpen()
        {
            _ = statement.Run.Host.Scope.ViewWithHiddenRows(table.Database);
            return true;
        }

        public override ValueTask<PointRecord> ReadAsync(object?[] row) => Stored(key[0](row)) is { } value ? ReadAsync(row, value) : default;

        protected ValueTask<PointRecord> ReadAsync(object?[] row, object value)
        {
            if (statement.Context.Pending.Of(table).Rows is { IsEmpty: false } pending && pending.TryGetValue(value, out var own))
                return own is { } written && PolicyFilter.ReadTestOf(table, statement.Context)?.Passes(written) != false
                    ? new(Fill(row, table, written, storedKey: null)) : default;
            KeyName name;
            try
            {
                name = value is double number && Math.Abs(number) <= int.MaxValue && _keyType is "Int" or "Long"
                    ? new KeyName(KeyCodec.FromNumber(number)) : KeyName.Of(SqlCodec.Encode(value), _keyType);
            }
            catch (KeyFormatException)
            {
                return default;
            }

            var finding = statement.Run.Host.Node.FindAsync(table.Database, table.Definition.Name, name);
            return finding.IsCompletedSuccessfully ? new(Found(row, finding.Result, name.Key)) : AwaitAsync(row, finding, name.Key);
        }

        private async ValueTask<PointRecord> AwaitAsync(object?[] row, ValueTask<VisibleRecord?> finding, RecordKey stored) =>
            Found(row, await finding.ConfigureAwait(false), stored);

        private PointRecord Found(object?[] row, VisibleRecord? found, RecordKey stored) =>
            found is { } visible ? Fill(row, table, visible.Record, stored) with { Version = visible.Version } : default;
    }

    /// <summary>A composite primary key or a unique index.</summary>
    public sealed class UniqueIndex(PgLowering statement, PgTable table, RowLookup index, Formula[] key) : PrimaryKey(statement, table, key)
    {
        private readonly KeyHints _hints = KeyHints.Of(table.Definition);

        /// <summary>A transaction's snapshot can predate the index, or show a deleted row beside the one that has taken its values.</summary>
        public override bool TryOpen() => Statement.Context is { Locks: not null, Pending.Schema: null } context
            && !(context.Settings.ReadsOneMoment && !context.Pending.Of(Table).Rows.IsEmpty)
            && ReferenceEquals(context.Host.Scope.ViewWithHiddenRows(Table.Database).Catalog.Find(Table.Definition.Name), Table.Definition)
            && !(Table.Definition.HasLocalConstraints && HasDuplicates());

        public override async ValueTask<PointRecord> ReadAsync(object?[] row)
        {
            if (ValuesOf(row, out var hash) is not { } values) return default;
            if (_hints.Find(hash) is { } hint)
            {
                var likely = await ReadAsync(row, hint).ConfigureAwait(false);
                if (likely.Exists && Has(likely.Record, values)) return likely;
            }

            if (Find(values).FirstOrDefault() is not { Exists: true } found) return default;
            _hints.Add(hash, Table.ValueOf(found.Record, Table.Definition.PrimaryKey));
            return Fill(row, Table, found.Record, found.StoredKey) with { Version = found.Version };
        }

        /// <summary>Leaves a hint, so that the read needs no second index seek.</summary>
        private bool HasDuplicates()
        {
            if (ValuesOf([], out var hash) is not { } values) return false;
            var found = Find(values).Take(2).ToList();
            if (found is [var only]) _hints.Add(hash, Table.ValueOf(only.Record, Table.Definition.PrimaryKey));
            return found.Count > 1;
        }

        /// <summary>Null if no stored row can have the key.</summary>
        private object[]? ValuesOf(object?[] row, out int hash)
        {
            var values = new object[Key.Length];
            hash = index.Parts.GetHashCode();
            for (var part = 0; part < values.Length; part++)
            {
                if (Stored(Key[part](row)) is not { } value) return null;
                (values[part], hash) = (value, HashCode.Combine(hash, value));
            }

            return values;
        }

        private IEnumerable<PointRecord> Find(object[] values)
        {
            var encoded = Array.ConvertAll(values, value => new ReadOnlyMemory<byte>(SqlCodec.Encode(value).ToArray()));
            return Statement.Context.Locks!.FindUnique(Statement.Context, Table, index, encoded);
        }

        private bool Has(EncodedRecord record, object[] values)
        {
            for (var part = 0; part < values.Length; part++)
                if (!values[part].Equals(Table.ValueOf(record, index.Parts[part].Column!))) return false;
            return true;
        }
    }

    /// <summary>The row of RETURNING or of ON CONFLICT.</summary>
    public sealed class Written(TableUse use) : PointSource
    {
        public override bool TryOpen() => use.RowsAtHand!.Count <= 1;

        public override ValueTask<PointRecord> ReadAsync(object?[] row)
        {
            if (use.RowsAtHand is not [var only]) return default;
            foreach (var (name, slot) in Columns) row[slot] = use.ValueOf(only, name);
            return new(new PointRecord(Exists: true, only.Record));
        }
    }

    public sealed class Values(Formula[] values, List<string> names) : PointSource
    {
        public override bool TryOpen() => true;

        public override ValueTask<PointRecord> ReadAsync(object?[] row)
        {
            var computed = Formulas.Evaluate(values, []);
            foreach (var (name, slot) in Columns) row[slot] = computed[names.IndexOf(name)];
            return new(new PointRecord(Exists: true));
        }
    }

    /// <summary>Another lookup under FOR UPDATE or FOR SHARE.</summary>
    public sealed class Locked(PgLowering statement, PointLookup inner, RowLocking locking) : PointSource
    {
        public override bool TryOpen() => statement.Context.Locks is not null && inner.TryOpen();

        public override async ValueTask<PointRecord> ReadAsync(object?[] row)
        {
            if (await statement.Context.Locks!.LockAsync(locking, inner).ConfigureAwait(false) is not { } locked) return default;
            foreach (var (name, slot) in Columns) row[slot] = locked[int.Parse(name.AsSpan(1), CultureInfo.InvariantCulture)];
            return new(Exists: true);
        }
    }
}
