using Harper.Core.Identity;
using Harper.Core.Transactions;

namespace Harper.Core.Operations.Writes;

/// <summary>The arguments of insert, update, upsert and delete: the table, and a slice of the body with the records or the keys.</summary>
/// <param name="Items">The JSON of <c>records</c>, or of <c>ids</c> for a delete.</param>
public sealed record WriteArguments(DatabaseName Database, TableName Table, WriteMode Mode, ReadOnlyMemory<byte> Items, double? ExpiresAt)
{
    public ConfirmationWish Confirmation { get; init; }

    /// <summary>Generates keys for records without one; null: the table's own source, whose keys are unique on all nodes.</summary>
    public IKeySource? Keys { get; init; }

    public static WriteArguments Parse(OperationFields fields, WriteMode mode)
    {
        var check = new FieldCheck(fields);
        var database = check.Database();
        var table = check.RequiredName("table");
        var (name, label) = mode switch
        {
            WriteMode.Delete => ("ids", "hash_values"),
            WriteMode.Publish => ("messages", "messages"),
            _ => ("records", "records"),
        };
        if (fields.Raw(name) is not { } items) check.Problem($"'{label}' is required");
        else if (items.Span[0] != (byte)'[') check.Problem(label == name ? $"'{label}' must be an array" : $"'{label}' must be an array. '{name}' must be an array");
        var confirmation = ConfirmationWish.Parse(check, fields);
        if (mode == WriteMode.Publish && (fields.Has("expiresAt") || confirmation.Holders is { IsEverywhere: false }))
            check.Problem("A message goes to every node and is no record, so it takes no 'expiresAt' and no 'replicateTo'");
        else if (fields.IsGiven("expiresAt") && fields.Number("expiresAt") is null)
            check.Problem("'expiresAt' must be a number: milliseconds since 1970");
        check.Throw();
        return new WriteArguments(
            new DatabaseName(database), new TableName(table), mode, fields.Raw(name)!.Value, fields.Number("expiresAt"))
        {
            Confirmation = confirmation,
        };
    }
}
