using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;

namespace Harper.Actors.Operations.Verification;

/// <summary>A version vector as a JSON member of the operations that nodes call on each other.</summary>
internal static class TakenVersions
{
    public const string Member = "taken";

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
