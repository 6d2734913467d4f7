using System.Text.Json;
using Harper.Actors.Users;

namespace Harper.Actors.Operations.Users;

/// <summary>Writes users and roles as callers see them, without password hashes and tokens (R-USR-06).</summary>
internal static class UserJson
{
    public static void Write(Utf8JsonWriter writer, UserAccount account, UserRole? role)
    {
        Begin(writer, account.Username, account.Active, role);
        WriteTimes(writer, account.CreatedTime, account.UpdatedTime);
        writer.WriteEndObject();
    }

    /// <summary>Writes a caller who has a <see cref="Pass"/>.</summary>
    public static void Write(Utf8JsonWriter writer, Caller caller, UserRole? role)
    {
        Begin(writer, caller.User, true, role);
        if (caller.Pass!.Ends is { } ends) writer.WriteNumber("expires", ends.ToUnixTimeMilliseconds());
        if (caller.Claims is { } claims)
        {
            writer.WritePropertyName("claims");
            claims.WriteTo(writer);
        }
        writer.WriteEndObject();
    }

    private static void Begin(Utf8JsonWriter writer, string? username, bool isActive, UserRole? role)
    {
        writer.WriteStartObject();
        writer.WriteString("username", username);
        writer.WriteBoolean("active", isActive);
        if (role is not null)
        {
            writer.WritePropertyName("role");
            Write(writer, role);
        }
    }

    public static void Write(Utf8JsonWriter writer, UserRole role)
    {
        writer.WriteStartObject();
        writer.WritePropertyName("permission");
        role.Permission.WriteTo(writer);
        writer.WriteString("role", role.Name);
        writer.WriteString("id", role.Id);
        WriteTimes(writer, role.CreatedTime, role.UpdatedTime);
        writer.WriteEndObject();
    }

    private static void WriteTimes(Utf8JsonWriter writer, double created, double updated)
    {
        writer.WriteNumber("__updatedtime__", updated);
        writer.WriteNumber("__createdtime__", created);
    }
}
