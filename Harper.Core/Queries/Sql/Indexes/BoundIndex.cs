using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Indexes;

/// <summary>Binds the expressions of indexes to the trees that statements get for the same text. Safe for any thread.</summary>
internal interface IIndexBinder
{
    /// <summary>Null if no query can use the index, as when its values depend on the session's time zone.</summary>
    BoundIndex? Bind(DatabaseName database, TypedIndex index);
}

/// <summary>An index with bound expressions. Their fields have the slots of <see cref="TypedIndex.Columns"/>.</summary>
/// <param name="TableColumns">The columns of the table that it reads.</param>
internal sealed record BoundIndex(TypedIndex Source, IndexColumn[] Columns, Expression? Predicate, IndexColumn[] TableColumns)
{
    /// <summary>An entry of an inverted index has one value: the number of the column, and the extracted key.</summary>
    public static byte[] InvertedKey(int column, byte[] key) =>
        new ByteBuilder(key.Length + 8).Byte((byte)(column + 1)).Terminated(key).Written.ToArray();

    public static (byte[] Start, byte[] End) InvertedRange(int column, SoughtKey key)
    {
        // A prefix leaves out the terminator.
        var start = InvertedKey(column, key.Bytes)[..^(key.IsPrefix ? sizeof(ushort) : 0)];
        return (start, StoreKeys.After(start));
    }
}
