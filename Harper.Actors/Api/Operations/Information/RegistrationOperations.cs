using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Information;

/// <summary>
/// Answers what clients ask about versions and licences. They compare <c>version</c> with releases of the original, so it names the one whose interface is served
/// here, and this system's own version stands beside it. No licence is needed.
/// </summary>
/// <param name="version">This system's own version.</param>
public sealed class RegistrationOperations(string version) : IOperationFamily
{
    /// <summary>The release of the original whose operations, answers and messages this system has.</summary>
    public const string Served = "4.7.29";

    private const string NoLicence = "This system needs no licence: nothing was installed";

    public IEnumerable<OperationEntry> Entries =>
    [
        Fixed("registration_info", writer =>
        {
            writer.WriteString("version", Served);
            writer.WriteString("product", "Harper for .NET");
            writer.WriteString("product_version", version);
            writer.WriteBoolean("deprecated", true);
        }) with { Access = OperationAccess.Anyone },
        Fixed("get_fingerprint", writer =>
        {
            writer.WriteString("message", "this-is-deprecated");
            writer.WriteBoolean("deprecated", true);
        }),
        Fixed("set_license", writer => writer.WriteBoolean("deprecated", true)),
        OperationEntry.Of("install_usage_license", OperationAccess.SuperUser, ParseLicence, (_, _, _) => ValueTask.FromResult(OperationAnswer.Message(NoLicence))),
        new("get_usage_licenses", OperationAccess.SuperUser, (_, _) => ValueTask.FromResult(new OperationAnswer(200, writer =>
        {
            writer.WriteStartArray();
            writer.WriteEndArray();
        }))),
    ];

    private static string ParseLicence(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var license = check.Required("license");
        check.Throw();
        return license;
    }

    private static OperationEntry Fixed(string name, Action<Utf8JsonWriter> write) =>
        new(name, OperationAccess.SuperUser, (_, _) => ValueTask.FromResult(new OperationAnswer(200, writer =>
        {
            writer.WriteStartObject();
            write(writer);
            writer.WriteEndObject();
        })));
}
