using System.Text.Json;
using Harper.Actors.Data;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Rest;

namespace Harper.Actors.Resources;

/// <summary>
/// Says which record a URL names. All that follows the table is the key. An ending such as <c>.json</c> or <c>.name</c> is a format or an attribute only while
/// no record has the whole as its key.
/// </summary>
internal static class NamedRecord
{
    public static async ValueTask<RecordName> ToReadAsync(ResourceRequest request, TableAccess table, CancellationToken cancellation)
    {
        var name = RecordName.Parse(request.Target.Rest!, table.Definition);
        return (name.Property ?? name.ContentType) is not null && await HasAsync(request, table, request.Target.Id!, cancellation).ConfigureAwait(false)
            ? new RecordName(request.Target.Id!, null, null) : name;
    }

    public static bool HasFormEnding(ResourceTarget target, TableAccess table) =>
        !target.IsCollection && RecordName.Parse(target.Rest!, table.Definition).ContentType is not null;

    /// <summary>A write makes a record under the whole key, unless its body says that it is the record that was read under this URL.</summary>
    public static async ValueTask<KeyName> ToWriteAsync(ResourceRequest request, TableAccess table, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        var (whole, name) = (request.Target.Id!, RecordName.Parse(request.Target.Rest!, table.Definition));
        if (name.ContentType is null || PathKey.TryParse(name.Id, table.Definition) is not { } stem) return PathKey.Parse(whole, table.Definition);
        if (PathKey.TryParse(whole, table.Definition) is not { } key) return stem;
        return Names(body, table, stem) && !await HasAsync(request, table, whole, cancellation).ConfigureAwait(false) ? stem : key;
    }

    /// <summary>A delete never goes to the record before the ending, which a repeated request would then destroy.</summary>
    public static async ValueTask<KeyName> ToDeleteAsync(ResourceRequest request, TableAccess table, CancellationToken cancellation)
    {
        var key = await ToWriteAsync(request, table, default, cancellation).ConfigureAwait(false);
        if (!table.Permission.Granted.HasFlag(Grants.Read) || PathKey.TryParse(request.Target.Id!, table.Definition) is null) return key;
        var shown = await ToReadAsync(request, table, cancellation).ConfigureAwait(false);
        return shown.Id != request.Target.Id && await HasAsync(request, table, shown.Id, cancellation).ConfigureAwait(false)
            ? throw OperationError.Bad(
                $"No record has the key '{request.Target.Id}'. To delete the record '{shown.Id}', which GET shows here, leave the ending out")
            : key;
    }

    private static async ValueTask<bool> HasAsync(ResourceRequest request, TableAccess table, string id, CancellationToken cancellation) =>
        PathKey.TryParse(id, table.Definition) is { } key && await request.Data.FindAsync(table, key, cancellation).ConfigureAwait(false) is not null;

    private static bool Names(ReadOnlyMemory<byte> body, TableAccess table, KeyName key)
    {
        if (body.IsEmpty) return false;
        using var record = JsonDocument.Parse(body);
        return record.RootElement.ValueKind == JsonValueKind.Object && record.RootElement.TryGetProperty(table.Definition.PrimaryKey, out var id) && IsKey(id);

        bool IsKey(JsonElement sent)
        {
            try
            {
                return key.Names(KeyName.Of(sent, table.Definition.KeyCastType).Key, table.Definition.KeyType);
            }
            catch (KeyFormatException)
            {
                return false;
            }
        }
    }
}
