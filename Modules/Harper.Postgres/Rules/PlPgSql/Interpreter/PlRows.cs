using System.Runtime.CompilerServices;
using Harper.Core.Operations;
using Harper.Core.Postgres;

namespace Harper.Core.Sql.Postgres;

/// <summary>The types of rows.</summary>
internal static class PlRows
{
    /// <summary>Executions of a cached statement share their columns, and so get the same type.</summary>
    private static readonly ConditionalWeakTable<PgField[], PgType> Types = [];

    public static PgType TypeOf(PgField[] columns) =>
        Types.GetValue(columns, static all => PgType.RecordOf(Array.ConvertAll(all, column => (column.Name, column.Type))));

    /// <summary>Returns -1 if there is no such field.</summary>
    public static int IndexOf(PgType row, PgName name)
    {
        for (var index = 0; index < row.Fields.Length; index++)
            if (row.Fields[index].Name == name.Value) return index;
        return name.Among(row.Fields.Index(), field => field.Item.Name) is [var folded] ? folded.Index : -1;
    }

    /// <summary>A returned row is not cast, so its columns must have the declared types. Character types count as one.</summary>
    public static void RequireStructure(PgType given, PgType expected, string message)
    {
        if (given == expected) return;
        if (given.Fields.Length != expected.Fields.Length)
            throw Mismatch($"The row has {given.Fields.Length} columns, but the result type has {expected.Fields.Length}.");
        for (var index = 0; index < given.Fields.Length; index++)
        {
            var (from, to) = (given.Fields[index].Type.Base, expected.Fields[index].Type.Base);
            if (from.Oid != to.Oid && from != PgType.Unknown && (from.Category, to.Category) != ('S', 'S'))
                throw Mismatch($"Column {index + 1} has type {from}, but the result type has {to}.");
        }

        OperationError Mismatch(string detail) => PgDiagnostics.Error("42804", message, new SqlDiagnostics { Detail = detail });
    }
}
