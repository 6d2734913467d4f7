using Harper.Core.Operations;

namespace Harper.Core.Agreement;

/// <summary>How current a request's reads of strongly consistent tables must be.</summary>
internal enum ReadMode : byte
{
    /// <summary>Tables with read leases are linearizable, and the others are read as this node has them.</summary>
    Default,
    Local,
    Current,
}

/// <summary>The word by which a table, or a read, asks for agreement.</summary>
internal static class Consistency
{
    public const string Field = "consistency", Cluster = "cluster", Eventual = "eventual";

    public const string Choice = $"'{Field}' must be '{Cluster}' or '{Eventual}'";

    /// <summary>Null: the word is none of the two.</summary>
    public static bool? IsCluster(string? word) => word switch
    {
        Cluster => true,
        Eventual => false,
        _ => null,
    };

    public static bool IsAskedIn(OperationFields fields) =>
        fields.IsGiven(Field) && (IsCluster(fields.Text(Field)) ?? throw OperationError.Bad(Choice));

    /// <summary>An export may ask within its search.</summary>
    public static bool IsAskedForRead(OperationFields fields) =>
        IsAskedIn(fields) || (fields.Raw("search_operation") is { Span: [(byte)'{', ..] } search && IsAskedIn(OperationFields.ParseObject(search)));
}
