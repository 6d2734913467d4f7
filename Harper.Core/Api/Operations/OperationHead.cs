using System.Text.Json;

namespace Harper.Core.Operations;

/// <summary>The names that the first part of an operation in JSON gives; null: it does not give that one.</summary>
internal readonly record struct OperationHead(string? Operation, string? Database, string? Table)
{
    public bool MayHoldRecords => Operation is not ("deploy_component" or "deploy_custom_function_project" or "set_component_file");

    public static OperationHead Of(ReadOnlySpan<byte> beginning)
    {
        var head = default(OperationHead);
        var reader = new Utf8JsonReader(beginning, isFinalBlock: false, default);
        try
        {
            while (reader.Read())
            {
                if (reader is not { CurrentDepth: 1, TokenType: JsonTokenType.PropertyName } || reader.GetString() is not { } name || !reader.Read()) continue;
                if (reader.TokenType != JsonTokenType.String) continue;
                if (name is "operation") head = head with { Operation = reader.GetString() };
                else if (name is "database" or "schema") head = head with { Database = reader.GetString() };
                else if (name is "table") head = head with { Table = reader.GetString() };
            }
        }
        catch (Exception other) when (other is JsonException or InvalidOperationException)
        {
            // A body of another type gives no names, and one that is malformed is refused when it is read whole.
        }

        return head;
    }
}
