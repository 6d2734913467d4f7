using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>
/// The errors of broken constraints. Every road gets PostgreSQL's words, which name no value: only the node of the caller knows what that may read.
/// </summary>
internal sealed class Breaches(DatabaseName database)
{
    public const string NotNull = "23502", NoReference = "23503", NotUnique = "23505", FailedCheck = "23514";

    public OperationError Null(TableDeclaration table, string column, in EncodedRecord row) => Of(
        NotNull, $"null value in column \"{column}\" of relation \"{table.Name}\" violates not-null constraint",
        In(table, ViolationKind.Row) with { Column = column, Row = row });

    public OperationError StoredNull(TableDeclaration table, string column) => Of(
        NotNull, $"column \"{column}\" of relation \"{table.Name}\" contains null values", In(table, ViolationKind.Other) with { Column = column });

    public OperationError Check(TableDeclaration table, CheckDeclaration check, in EncodedRecord row) => OfDomain(table, check) ?? Of(
        FailedCheck, $"new row for relation \"{table.Name}\" violates check constraint \"{check.Name}\"",
        In(table, ViolationKind.Row) with { Constraint = check.Name, Row = row });

    public OperationError StoredCheck(TableDeclaration table, CheckDeclaration check) => OfDomain(table, check) ?? Of(
        FailedCheck, $"check constraint \"{check.Name}\" of relation \"{table.Name}\" is violated by some row",
        In(table, ViolationKind.Other) with { Constraint = check.Name });

    public OperationError Taken(TableDeclaration table, IndexDeclaration index, ReadOnlyMemory<byte>[] values) => Of(
        NotUnique, $"duplicate key value violates unique constraint \"{index.Name}\"", In(table, ViolationKind.Taken, index.Name, values));

    /// <summary>For the key or a unique attribute of a table that SQL has not declared. The messages are those of the operations API.</summary>
    public OperationError Taken(TableDefinition table, string attribute)
    {
        var (name, isKey) = (table.Name.Value, attribute == table.PrimaryKey);
        var message = isKey ? "Record already exists" : $"Another record of '{name}' has this value of the unique attribute '{attribute}'";
        var constraint = ConstraintOf(name, isKey ? null : attribute);
        return Of(NotUnique, message, new(database.Value, name) { Kind = ViolationKind.Taken, Column = attribute, Constraint = constraint });
    }

    /// <summary>The name under which SQL shows a unique attribute, or the primary key if the attribute is null.</summary>
    public static string ConstraintOf(string table, string? attribute) => attribute is null ? $"{table}_pkey" : $"{table}_{attribute}_key";

    public OperationError StoredTwice(TableDeclaration table, IndexDeclaration index, ReadOnlyMemory<byte>[] values) =>
        Of(NotUnique, $"could not create unique index \"{index.Name}\"", In(table, ViolationKind.Duplicated, index.Name, values));

    public OperationError NoParent(Reference reference, ReadOnlyMemory<byte>[] values) => Of(
        NoReference, $"insert or update on table \"{reference.Child.Declaration!.Name}\" violates foreign key constraint \"{reference.Key.Name}\"",
        In(reference.Child.Declaration, ViolationKind.NoParent, reference.Key.Name, values));

    public OperationError HasChildren(Reference reference, ReadOnlyMemory<byte>[] values) => Of(
        NoReference,
        $"update or delete on table \"{reference.Key.Table}\" violates foreign key constraint \"{reference.Key.Name}\" "
        + $"on table \"{reference.Child.Declaration!.Name}\"",
        In(reference.Child.Declaration, ViolationKind.HasChildren, reference.Key.Name, values));

    /// <summary>A value that an action or a sequence gives to a column which is too narrow for it.</summary>
    public static OperationError Unfit(ColumnDeclaration column) => column.Type.Family is TypeFamily.Varchar or TypeFamily.Char
        ? new(400, $"value too long for type {column.Type}") { Sql = ("22001", null) }
        : new(400, $"{column.Type} out of range") { Sql = ("22003", null) };

    /// <summary>A collision with other rows is a conflict, and a fault of the row itself a bad request.</summary>
    private OperationError? OfDomain(TableDeclaration table, CheckDeclaration check) => check switch
    {
        { Domain: null } => null,
        { Name: "" } => Of(NotNull, $"domain {check.Domain} does not allow null values", In(table, ViolationKind.Other)),
        _ => Of(
            FailedCheck, $"value for domain {check.Domain} violates check constraint \"{check.Name}\"",
            In(table, ViolationKind.Other) with { Constraint = check.Name }),
    };

    private static OperationError Of(string state, string message, Violation violation) =>
        new(state is NotUnique or NoReference ? 409 : 400, message) { Sql = (state, null), Violation = violation };

    private Violation In(TableDeclaration table, ViolationKind kind) => new(database.Value, table.Name) { Kind = kind };

    private Violation In(TableDeclaration table, ViolationKind kind, string constraint, ReadOnlyMemory<byte>[] values) =>
        In(table, kind) with { Constraint = constraint, Values = [.. values.Select(value => value.ToArray())] };
}
