using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Information;

/// <summary>Informs about the machine and the process (R-SYS-02, R-MON-09). Unknown parts are left out, as in the original.</summary>
/// <param name="replication">Writes what <c>cluster_status</c> answers.</param>
public sealed class SystemOperations(IDatabaseDirectory databases, string rootPath, Action<Utf8JsonWriter> replication, bool originalTypes = false) : IOperationFamily
{
    private readonly SystemInformation _information = new(databases, rootPath, replication, originalTypes);

    /// <summary>The form that compiled programs call.</summary>
    public SystemOperations(IDatabaseDirectory databases, string rootPath, Action<Utf8JsonWriter> replication)
        : this(databases, rootPath, replication, originalTypes: false) { }

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("system_information", OperationAccess.SuperUser, Parse, Answer),
    ];

    private static ImmutableArray<string> Parse(OperationCall call)
    {
        if (call.Fields.Element("attributes") is not { } attributes || attributes.ValueKind == JsonValueKind.Null) return [];
        if (attributes.ValueKind != JsonValueKind.Array) throw OperationError.Bad("'attributes' must be an array");
        return [.. attributes.EnumerateArray().Select(attribute => attribute.ToString())
            .Select(attribute => attribute == "database_metrics" ? "metrics" : attribute)];
    }

    private ValueTask<OperationAnswer> Answer(ImmutableArray<string> wanted, OperationCall call, CancellationToken cancellation) =>
        ValueTask.FromResult(new OperationAnswer(200, writer =>
        {
            writer.WriteStartObject();
            foreach (var (name, write) in _information.Parts)
            {
                if (!wanted.IsEmpty && !wanted.Contains(name)) continue;
                writer.WritePropertyName(name);
                write(writer);
            }

            writer.WriteEndObject();
        }));
}
