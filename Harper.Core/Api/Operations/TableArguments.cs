using Harper.Core.Identity;

namespace Harper.Core.Operations;

/// <summary>The database that an operation is about.</summary>
public sealed record DatabaseArguments(DatabaseName Database)
{
    internal bool ExactCount { get; init; }

    public static DatabaseArguments Parse(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        var database = check.Database();
        check.Throw();
        return new DatabaseArguments(new DatabaseName(database)) { ExactCount = fields.Flag("exact_count") };
    }

    /// <summary>For dropping a database, which must be named: there is no default.</summary>
    public static DatabaseArguments ParseRequired(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        var database = check.RequiredName("database");
        check.Throw();
        return new DatabaseArguments(new DatabaseName(database));
    }
}

/// <summary>The table that an operation is about.</summary>
public sealed record TableArguments(DatabaseName Database, TableName Table)
{
    public bool ExactCount { get; init; }

    public static TableArguments Parse(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        var arguments = new TableArguments(new DatabaseName(check.Database()), new TableName(check.RequiredName("table")))
        {
            ExactCount = check.Flag("exact_count") ?? false,
        };
        check.Throw();
        return arguments;
    }
}

/// <summary>The attribute that an operation is about.</summary>
public sealed record AttributeArguments(DatabaseName Database, TableName Table, string Attribute, string? Type)
{
    /// <summary>An attribute that exists gets its index, instead of being refused.</summary>
    internal bool Indexed { get; init; }

    internal bool IsReplicated { get; init; }

    internal bool IsUnique { get; init; }

    internal bool IsRequired { get; init; }

    internal System.Text.Json.JsonElement? Default { get; init; }

    public static AttributeArguments Parse(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        if (fields.IsGiven("type") && fields.Text("type") is null) check.Problem("'type' must be a string, such as \"Int\" or \"[Int]\"");
        var arguments = new AttributeArguments(
            new DatabaseName(check.Database()), new TableName(check.RequiredName("table")), check.RequiredName("attribute"), fields.Text("type"))
        {
            Indexed = fields.Flag("indexed"),
            IsReplicated = fields.Flag(ReplicatedFlag.Name),
            IsUnique = fields.Flag("unique"),
            IsRequired = check.Flag("nullable") == false,
            Default = fields.IsNull(Schema.AttributeDefaults.Field) ? null : fields.Element(Schema.AttributeDefaults.Field),
        };
        check.Throw();
        return arguments;
    }
}
