using System.ComponentModel.DataAnnotations.Schema;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>What happens to a key that is 0 or the empty GUID. C# has that value both where a program has chosen it and where it has set none.</summary>
internal enum ZeroKey
{
    /// <summary>It is the key.</summary>
    Stays,

    /// <summary>The record gets a new key.</summary>
    IsReplaced,

    /// <summary>It is the key if the table has a record with it, which the program may have read and now writes back. Otherwise it is replaced.</summary>
    StaysIfStored,
}

internal static class ZeroKeys
{
    public static bool IsZero(object? key) => key is 0 or 0L || Guid.Empty.Equals(key);

    /// <param name="zeros">How many records of the write have such a key.</param>
    public static ZeroKey Choose(JsonPropertyInfo key, bool isUpsert, int zeros)
    {
        // A type that has null for "no key" means 0 when it says so.
        var hasNull = !key.PropertyType.IsValueType || key.PropertyType != key.PlainType();
        if (zeros == 0 || hasNull) return ZeroKey.Stays;
        if (key.Mark<DatabaseGeneratedAttribute>() is { } mark)
            return mark.DatabaseGeneratedOption == DatabaseGeneratedOption.None ? ZeroKey.Stays : ZeroKey.IsReplaced;
        // Under one key, all of the records but one would be lost.
        if (zeros > 1) return ZeroKey.IsReplaced;
        if (key.AssociatedParameter is { HasDefaultValue: false, IsMemberInitializer: false }) return ZeroKey.Stays;
        if (!isUpsert) return ZeroKey.IsReplaced;
        return MayBeUnset(key) ? ZeroKey.StaysIfStored : ZeroKey.Stays;
    }

    /// <summary>Asks the node. A record that the role may not read counts as missing, since a new key overwrites nothing.</summary>
    public static async Task<bool> IsStoredAsync(TableBinding table, object zero, CancellationToken cancellation)
    {
        var search = RecordJson.Object(json =>
        {
            table.WriteSearchHead("search_by_id", json);
            table.WriteKeys([zero], json);
        });
        try
        {
            var found = await table.Client.RunAsync(search, isRepeatable: true, cancellation).ConfigureAwait(false);
            return found.GetArrayLength() > 0;
        }
        catch (HarperException refusal) when (refusal.Status is 400 or 403 or 404)
        {
            return false;
        }
    }

    public static string Notice(TableBinding table, object zero) =>
        $"HARPER005: {table} has a record with the key '{zero}', so an upsert of a {table.Type.Type.Name} whose key is not set overwrites it. "
        + "If that is meant, mark the key with [DatabaseGenerated(DatabaseGeneratedOption.None)]. For a new key, mark it with Identity, or call InsertAsync.";

    /// <summary>False for a key that only the type's own code gives, as in <c>public int Id => 0</c>.</summary>
    private static bool MayBeUnset(JsonPropertyInfo key) =>
        key.Set is not null || key.AssociatedParameter is not null || key.AttributeProvider is PropertyInfo { CanWrite: true };
}
