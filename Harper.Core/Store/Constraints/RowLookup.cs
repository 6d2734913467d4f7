using System.Collections.Immutable;
using System.Security.Cryptography;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>The columns or expressions by whose values a constraint finds rows of a table.</summary>
/// <param name="trimmed">A bit for each column whose trailing spaces do not count.</param>
internal sealed class RowLookup(TableDeclaration table, ImmutableArray<IndexPart> parts, int trimmed = 0)
{
    /// <summary>Begins the recipe of an index whose entries are digests of such values.</summary>
    private const string DigestRecipe = "digest-1 ";

    private const int DigestBytes = 16;

    private static readonly ColumnType Unpadded = new(TypeFamily.Char);

    public ImmutableArray<IndexPart> Parts => parts;

    /// <summary>Of each part; null: it is an expression or is trimmed, so no index of stored values serves it.</summary>
    public ImmutableArray<ColumnType?> Types { get; } =
        [.. parts.Select((part, place) => part.Column is { } name && !HasBit(trimmed, place) ? table.Find(name)!.Type : null)];

    /// <summary>Names all that its values depend on.</summary>
    public string Recipe => field ??= DigestRecipe + string.Join('\0', parts.Select(part =>
        $"{part.Expression?.Text} of {string.Join(',', part.Reads.Select(name => $"{name} {table.Find(name)?.Type.Spelling}"))}"))
        + (MayHoldJsonb ? "\0jsonb-2" : "") + (trimmed == 0 ? "" : $"\0trimmed {trimmed:x}")
        + (MayUseRegex ? ExpressionTraits.RegexRecipe : "");

    public bool MayUseRegex => parts.Any(part => ExpressionTraits.MayUseRegex(part.Expression));

    /// <summary>Before 0.4.0 the digests of equal jsonb values could differ. Another recipe has such an index rebuilt.</summary>
    public bool MayHoldJsonb => parts.Any(part => part.Expression?.Text.Contains("jsonb", StringComparison.OrdinalIgnoreCase) == true
        || part.Reads.Any(name => table.Find(name)?.Type.Family == TypeFamily.Jsonb));

    public static RowLookup Of(TableDeclaration table, ImmutableArray<string> columns) => new(table, [.. columns.Select(name => new IndexPart(name))]);

    public static RowLookup Of(TableDeclaration child, ForeignKeyDeclaration key) =>
        new(child, [.. key.Columns.Select(name => new IndexPart(name))], key.TrimmedColumns ?? 0);

    public static bool IsOfDigests(DeclaredIndex index) => index.Recipe.StartsWith(DigestRecipe, StringComparison.Ordinal);

    /// <summary>Whether an expression has failed for its values: with a data exception, or with one that a function has raised.</summary>
    public static bool IsOfValue(Operations.OperationError error) => error.Sql is { State: ['2', '2', ..] or ['P', '0', ..] };

    /// <summary>The unique indexes and foreign keys for which no index of stored values serves, such as one on <c>lower(email)</c>.</summary>
    public static IEnumerable<RowLookup> NeedingDigests(TableDeclaration? table) =>
        table is null ? [] : table.Indexes.Where(index => index.Role != IndexRole.Plain).Select(index => new RowLookup(table, index.Parts))
            .Concat(table.ForeignKeys.Where(key => key.TrimmedColumns is not null || HasLaterType(table, key)).Select(key => Of(table, key)))
            .Where(lookup => !lookup.Types.All(IsIndexable));

    /// <summary>Whether an index of stored values finds all that equal a value of the type.</summary>
    public static bool IsIndexable(ColumnType? type) => type is { HasOneForm: true, Family: not TypeFamily.Bytea };

    /// <summary>What stands between the index and the key in an entry of digests.</summary>
    public static ByteBuilder AppendDigest(ByteBuilder entry, RecordKey identity)
    {
        IndexKeys.Escape(entry, SHA256.HashData(identity.Span).AsSpan(0, DigestBytes));
        return entry.UInt16(0);
    }

    /// <summary>An index that is yet to be built. No attribute has its name, so no search plans with it.</summary>
    public DeclaredIndex IndexOfDigests()
    {
        var names = string.Join(", ", parts.Select(part => part.Column ?? part.Expression!.Text));
        return new(0, [trimmed == 0 ? $"/unique({names})" : $"/references({names})"], Recipe, IsOwn: false);
    }

    /// <summary>The position of a column among the parts, if an index of stored values can serve it. Otherwise -1.</summary>
    public int PlaceOf(string column)
    {
        for (var place = 0; place < parts.Length; place++)
            if (parts[place].Column == column && IsIndexable(Types[place])) return place;
        return -1;
    }

    public ReadOnlyMemory<byte>[] ValuesOf(in EncodedRecord row, IExpressions expressions)
    {
        var values = new ReadOnlyMemory<byte>[parts.Length];
        for (var place = 0; place < values.Length; place++)
        {
            values[place] = parts[place].Expression is { } expression
                ? expressions.Compute(table, expression.Text, null, row) : StoredValues.In(row, parts[place].Column!);
        }

        return values;
    }

    /// <summary>A quick test for the usual update. If it returns false, the values may still be equal.</summary>
    public bool IsUnchanged(EncodedRecord? before, EncodedRecord? after)
    {
        if (before is not { } old || after is not { } now) return false;
        foreach (var part in parts)
            if (part.Column is not { } name || !StoredValues.In(old, name).Span.SequenceEqual(StoredValues.In(now, name).Span)) return false;
        return true;
    }

    /// <summary>A quick test for the usual match. If it returns false, the values may still be equal.</summary>
    public bool HasSameBytes(in EncodedRecord row, ReadOnlyMemory<byte>[] values)
    {
        for (var place = 0; place < values.Length; place++)
            if (parts[place].Column is not { } name || !StoredValues.In(row, name).Span.SequenceEqual(values[place].Span)) return false;
        return true;
    }

    /// <summary>Bytes that are the same for equal values, and for no others.</summary>
    public RecordKey IdentityOf(ReadOnlyMemory<byte>[] values)
    {
        var identity = new ByteBuilder(16 * values.Length);
        for (var place = 0; place < values.Length; place++) StoredValues.Append(identity, Types[place], Compared(values, place));
        return new RecordKey(identity.WrittenMemory);
    }

    /// <summary>Null: an expression fails for the row. Only a merge stores such a row, unless a partial index leaves it out.</summary>
    public RecordKey? IdentityOf(in EncodedRecord row, IExpressions expressions)
    {
        try
        {
            return IdentityOf(ValuesOf(row, expressions));
        }
        catch (Operations.OperationError error) when (IsOfValue(error))
        {
            return null;
        }
    }

    /// <summary>The values of another lookup in the types of this one; null: no row can have them.</summary>
    public ReadOnlyMemory<byte>[]? Taking(RowLookup other, ReadOnlyMemory<byte>[] values)
    {
        var own = new ReadOnlyMemory<byte>[values.Length];
        for (var place = 0; place < own.Length; place++)
        {
            if (StoredValues.Converted(other.Compared(values, place), other.ColumnTypeAt(place), ColumnTypeAt(place)) is not { } converted) return null;
            own[place] = converted;
        }

        return own;
    }

    /// <summary>No released database has these types, so indexing their foreign keys starts no build after an upgrade.</summary>
    private static bool HasLaterType(TableDeclaration table, ForeignKeyDeclaration key) =>
        key.Columns.Any(name => table.Find(name)!.Type.Family is TypeFamily.Citext or TypeFamily.Composite);

    private static bool HasBit(int bits, int place) => ((bits >> place) & 1) != 0;

    private ColumnType ColumnTypeAt(int place) => Types[place] ?? table.Find(parts[place].Column!)!.Type;

    private ReadOnlyMemory<byte> Compared(ReadOnlyMemory<byte>[] values, int place) =>
        HasBit(trimmed, place) ? StoredValues.Fitted(Unpadded, values[place]) ?? values[place] : values[place];
}
