using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>
/// SQL in interpolated strings. A value in braces travels as a parameter, a list stands for its elements in <c>IN (...)</c>, and a table for its name.
/// </summary>
public static class SqlStatements
{
    /// <summary>The rows of a SELECT, which runs each time that they are enumerated.</summary>
    /// <typeparam name="T">A type with a property for each column, a plain value for a single column, or <see cref="JsonElement"/>.</typeparam>
    public static IAsyncEnumerable<T> Sql<T>(this HarperClient client, FormattableString select)
    {
        var statement = new InterpolatedStatement(select, client.Json);
        if (statement.IsWrite) throw new ArgumentException("This statement writes: run it with ExecuteSqlAsync", nameof(select));
        var type = client.Json.Info<T>();
        var isRow = type.Kind is JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary
            || typeof(T) == typeof(JsonElement) || typeof(T) == typeof(object) || typeof(JsonNode).IsAssignableFrom(typeof(T));
        return isRow ? SqlRows.Read<T>(client, statement.Text) : SqlRows.Read<JsonElement>(client, statement.Text).Select(ValueOf);

        T ValueOf(JsonElement row) => row.GetPropertyCount() == 1 ? row.EnumerateObject().First().Value.Deserialize(type)!
            : throw new InvalidOperationException(
                $"The rows have {row.GetPropertyCount()} columns, and {typeof(T).Name} holds one: select one, or read a record");
    }

    /// <summary>Runs an INSERT, an UPDATE or a DELETE as one transaction.</summary>
    /// <returns>How many records it wrote.</returns>
    public static async Task<int> ExecuteSqlAsync(this HarperClient client, FormattableString statement, CancellationToken cancellation = default)
    {
        var write = new InterpolatedStatement(statement, client.Json);
        if (!write.IsWrite) throw new ArgumentException("This is no INSERT, UPDATE or DELETE: read a SELECT with Sql<T>", nameof(statement));
        var answer = await client.WriteAsync(write.Text.Write, cancellation).ConfigureAwait(false);
        return answer.EnumerateObject().Where(field => field.Name is "inserted_hashes" or "update_hashes" or "deleted_hashes")
            .Sum(field => field.Value.GetArrayLength());
    }
}
