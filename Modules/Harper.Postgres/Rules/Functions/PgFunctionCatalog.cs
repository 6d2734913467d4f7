using System.Collections.Concurrent;
using System.Globalization;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The functions of this dialect by their signatures (ADR 49). An entry follows from its signature alone, so statements and sessions share it, and a replica
/// finds the same one.
/// </summary>
internal static class PgFunctionCatalog
{
    // The binder inserts calls of these. Their names are sent to replicas.
    public const string Cast = "cast", Size = "size", Read = "read", JsonbSortKey = "sorted", Greatest = "greatest", Least = "least";
    public const string LooseInteger = "whole", LooseTime = "time";

    private const int MaxCached = 8192;

    private static readonly ConcurrentDictionary<FunctionSignature, SqlFunction> Cache = [];
    private static readonly ConcurrentDictionary<(string Name, ColumnType? Declared, PgType Type), SqlFunction> Readers = [];

    /// <summary>Returns null if this release has no such function.</summary>
    /// <param name="overload">Saves resolving the overload again.</param>
    public static SqlFunction? Find(FunctionSignature signature, PgChoice? overload = null)
    {
        if (Cache.TryGetValue(signature, out var function)) return function;
        function = overload is null ? Create(signature) : OfOverload(signature, overload);
        if (function is null) return null;
        if (UnboxedFunctions.Find(signature) is { } unboxed) function = function with { OfCells = unboxed };
        if (signature.Types.All(type => type.IsBuiltIn)) Remember(Cache, signature, function);
        return function;
    }

    /// <summary>The function that converts the stored values of a column. It names the column only in its error.</summary>
    public static SqlFunction ReaderOf(PgColumn column)
    {
        var key = (column.Name, Declared: column.Attribute.Column, column.Type);
        if (Readers.TryGetValue(key, out var reader)) return reader;
        reader = Reader(new(Read, [key.Type], key.Type, key.Declared?.Spelling ?? ""), key.Declared, key.Name);
        Remember(Readers, key, reader);
        return reader;
    }

    private static void Remember<TKey>(ConcurrentDictionary<TKey, SqlFunction> cache, TKey key, SqlFunction function) where TKey : notnull
    {
        if (cache.Count >= MaxCached) cache.Clear();
        cache[key] = function;
    }

    private static SqlFunction? Create(FunctionSignature signature) => (signature.Name, signature.Arguments) switch
    {
        (Cast, [var from]) => Conversion(signature, from),
        (Size, [var type]) => Unary(signature, PgCasts.Sizing(type, SizesIn(signature.Modifier), CastPlace.Explicit)),
        (Read, [_]) when signature.Modifier.Length == 0 => Reader(signature, declared: null, column: ""),
        (Read, [_]) => ColumnType.Parse(signature.Modifier) is { } declared ? Reader(signature, declared, column: "") : null,
        (PgType.KeyFunctionName, [var type]) => type.KeyFunction,
        (JsonbSortKey, [_]) => Unary(signature, text => PgJson.SortKey((string)text)),
        (Greatest, _) => Extreme(signature, Operators.Greater),
        (Least, _) => Extreme(signature, Operators.Less),
        (LooseInteger, [_]) => Unary(signature, number => LooseValues.Whole(PgValue.Float(number))),
        (LooseTime, [_]) => Unary(signature, Volatility.Stable, (text, context) => LooseValues.Time(PgValue.Text(text), signature.Result, context)),
        _ => Resolve(signature),
    };

    private static SqlFunction? Resolve(FunctionSignature signature)
    {
        if (PgFunction.Choose(signature.Name, signature.Arguments) is not { } overload) return null;
        var isExact = signature == new FunctionSignature(signature.Name, overload.Types, overload.Result);
        return isExact ? OfOverload(signature, overload) : null;
    }

    private static SqlFunction OfOverload(FunctionSignature signature, PgChoice overload)
    {
        var declared = overload.Function;
        return SqlFunction.Of(signature, overload.Apply, declared.TakesNull) with
        {
            Volatility = declared.VolatilityFor(signature),
            IsLocal = declared.IsLocal,
            Intrinsic = declared.Intrinsic,
            NeverFails = declared.NeverFails,
            OfNumbers = declared.OfNumbers,
            Specialize = StoredJsonOperators.Has(signature) ? StoredJsonOperators.Specialize : null,
        };
    }

    private static SqlFunction? Conversion(FunctionSignature signature, PgType from) =>
        PgCasts.Conversion(from, signature.Result) is { } convert ? Unary(signature, PgCasts.VolatilityOf(from, signature.Result), convert) : null;

    private static SqlFunction Reader(FunctionSignature signature, ColumnType? declared, string column)
    {
        var type = signature.Result;
        Func<object, object?> read = declared is null ? stored => PgColumn.ReadUndeclared(stored, type) : new PgStoredValues(declared, type).Read;
        return Unary(signature, stored => read(stored) ?? throw PgColumn.Misfit(stored, type, column)) with
        {
            Intrinsic = Intrinsic.ReadColumn,
            OfCells = UnboxedFunctions.ReaderOf(declared),
        };
    }

    private static SqlFunction Extreme(FunctionSignature signature, Func<object?, object?, object?> choose) =>
        SqlFunction.Of(signature, (values, _) => values.OfType<object>().DefaultIfEmpty().Aggregate(choose), takesNull: true);

    private static SqlFunction Unary(FunctionSignature signature, Func<object, object?> apply) =>
        SqlFunction.Of(signature, (values, _) => apply(values[0]!));

    private static SqlFunction Unary(FunctionSignature signature, Volatility volatility, Func<object, PgContext, object?> apply) =>
        SqlFunction.Of(signature, (values, run) => apply(values[0]!, PgContext.Of(run))) with { Volatility = volatility };

    private static int[] SizesIn(string modifier) => Array.ConvertAll(modifier.Split(' '), size => int.Parse(size, CultureInfo.InvariantCulture));
}
