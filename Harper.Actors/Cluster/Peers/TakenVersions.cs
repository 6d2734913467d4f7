using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Identity;

namespace Harper.Actors.Operations.Verification;

/// <summary>The member <c>taken</c> that goes with exchanged rows. It shows which tombstones of the other node were no deletes (rule 34).</summary>
internal static class TakenVersions
{
    public const string Member = "taken";

    /// <summary>The whole vector, which also has the origins for which the node cannot vouch. It shows a rollback (rule 22).</summary>
    public const string VectorMember = "through";

    /// <summary>Must be called before the rows are read, so that it claims no change that they lack.</summary>
    public static ImmutableDictionary<NodeName, double> Of(IDatabaseEngine engine, TableName table) =>
        RowHealing.Taken(engine.Positions, engine.Counts.QuarantinedTransactions, table);

    public static void Write(Utf8JsonWriter writer, ImmutableDictionary<NodeName, double> taken, string member = Member)
    {
        writer.WriteStartObject(member);
        foreach (var (origin, version) in taken) writer.WriteNumber(origin.Value, version);
        writer.WriteEndObject();
    }

    /// <summary>Null: the peer is older, and did not say.</summary>
    public static ImmutableDictionary<NodeName, double>? Read(JsonElement? member)
    {
        if (member is not { ValueKind: JsonValueKind.Object } versions) return null;
        var taken = ImmutableDictionary.CreateBuilder<NodeName, double>();
        foreach (var origin in versions.EnumerateObject())
            if (origin.Value.ValueKind == JsonValueKind.Number && origin.Value.TryGetDouble(out var version)) taken[new NodeName(origin.Name)] = version;
        return taken.ToImmutable();
    }
}
