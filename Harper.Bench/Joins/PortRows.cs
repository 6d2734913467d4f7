using System.Text.Json.Nodes;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Joins;

/// <summary>Asks through PostgreSQL's protocol, and takes each value as the text that the server sends.</summary>
internal static class PortRows
{
    public const int Port = 5499;

    public static NpgsqlConnection Open(BenchNode node)
    {
        var connection = new NpgsqlConnection($"Host={node.Address};Port={Port};Database=data;Username={BenchNode.User};Password={BenchNode.Password};"
            + "Pooling=false;SSL Mode=Disable;GSS Encryption Mode=Disable;Timeout=120;Command Timeout=3600");
        connection.Open();
        return connection;
    }

    /// <summary>Makes a table and fills it, in pieces that one transaction holds.</summary>
    public static void Load(NpgsqlConnection connection, TradeTable table)
    {
        var indexes = table.Fields.Where(one => one.IsIndexed).Select(one => $"CREATE INDEX ON {table.Name} ({one.Name})");
        foreach (var statement in indexes.Prepend($"{table.Create[..^1]}, PRIMARY KEY ({table.Fields[0].Name}))"))
        {
            using var command = new NpgsqlCommand(statement, connection);
            command.ExecuteNonQuery();
        }

        foreach (var lines in table.Lines.Chunk(5000))
        {
            using var copy = connection.BeginTextImport($"COPY {table.Name} FROM STDIN");
            foreach (var line in lines) copy.WriteLine(line);
        }
    }

    /// <summary>A refusal counts as an answer that differs, so that the other queries are still measured.</summary>
    public static string[][] Ask(NpgsqlConnection connection, string statement)
    {
        try
        {
            using var command = new NpgsqlCommand(statement, connection) { AllResultTypesAreUnknown = true };
            using var reader = command.ExecuteReader();
            List<string[]> rows = [];
            while (reader.Read()) rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(place => Text(reader, place))]);
            return [.. rows];
        }
        catch (PostgresException refusal)
        {
            Console.WriteLine($"{connection.Host} refused with {refusal.Message}: {statement}");
            return [[connection.Host!, refusal.Message]];
        }
    }

    /// <summary>The spaces in JSON mean nothing.</summary>
    private static string Text(NpgsqlDataReader reader, int place) => reader.IsDBNull(place) ? "(null)"
        : reader.GetDataTypeName(place).StartsWith("json", StringComparison.Ordinal) ? JsonNode.Parse(reader.GetString(place))?.ToJsonString() ?? "null"
        : reader.GetString(place);
}
