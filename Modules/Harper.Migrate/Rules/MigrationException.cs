namespace Harper.Migrate;

/// <summary>A failure whose message tells the user the cause and the remedy.</summary>
internal sealed class MigrationException(string message) : Exception(message)
{
    public const string StartOver = "Run harper migrate --abort, and start again with an empty target database.";

    /// <summary>Whether a new attempt with new connections may succeed.</summary>
    public bool IsTransient { get; init; }

    public static MigrationException SchemaChanged(string objects) =>
        new($"the source's schema has changed: {objects}. Schema changes are not replicated. "
            + $"If you only added an object, drop it and run the command again. Otherwise the migration cannot continue. {StartOver}");

    public static MigrationException MissingRow(Table table) =>
        new($"the source changed a row of {table.Name} that the target lacks. Nothing else may write to the target before the cutover. {StartOver}");

    public static MigrationException ConcurrentUpdate() => new("another command has changed the state of the migration") { IsTransient = true };
}
