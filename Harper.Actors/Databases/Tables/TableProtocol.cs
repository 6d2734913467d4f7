using Akka.Actor;
using Akka.Event;
using Harper.Core.Schema;

namespace Harper.Actors.Tables;

/// <summary>Messages to the actors of tables.</summary>
internal static class TableProtocol
{
    /// <summary>To TablesActor: the database has this new catalog.</summary>
    public sealed record CatalogChanged(DatabaseCatalog Catalog) : IDeadLetterSuppression;

    /// <summary>To TableActor: the table has this new definition.</summary>
    public sealed record DefinitionChanged(TableDefinition Definition);

    /// <summary>To TableActor: it is time to evict expired rows.</summary>
    public sealed record EvictionDue : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly EvictionDue Instance = new();
    }
}
