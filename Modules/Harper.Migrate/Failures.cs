using System.Net.Sockets;
using System.Security.Cryptography;
using Npgsql;

namespace Harper.Migrate;

internal static class Failures
{
    private const string ServerKey = "Harper.Migrate.Server";

    /// <summary>Whether the cause lies with the user, a server or the network.</summary>
    public static bool IsExpected(Exception failure) =>
        failure is MigrationException or NpgsqlException or IOException or SocketException or TimeoutException or CryptographicException;

    public static bool IsTransient(Exception failure) => failure switch
    {
        MigrationException own => own.IsTransient,
        PostgresException error => error.IsTransient || error.SqlState.StartsWith("57P", StringComparison.Ordinal),
        _ => IsExpected(failure),
    };

    public static string Describe(Exception failure) => failure switch
    {
        PostgresException { Hint: { } hint } error => $"{error.MessageText} ({error.SqlState}). {hint}",
        PostgresException error => $"{error.MessageText} ({error.SqlState})",
        { InnerException: not null } => $"{failure.Message}: {failure.GetBaseException().Message}",
        _ => failure.Message,
    };

    /// <summary>The driver's messages, such as that for a broken connection, do not say which of the two servers they are about.</summary>
    public static string DescribeWithServer(Exception failure) =>
        failure.Data[ServerKey] is string server ? $"at {server}, {Describe(failure)}" : Describe(failure);

    /// <summary>Notes the server in a failure of the work. The failure keeps its type, because callers handle the server's error codes.</summary>
    public static async Task AtAsync(string server, Task work)
    {
        try
        {
            await work;
        }
        catch (Exception failure) when (IsExpected(failure) && failure is not MigrationException)
        {
            failure.Data[ServerKey] = server;
            throw;
        }
    }

    /// <inheritdoc cref="AtAsync(string, Task)"/>
    public static async Task<T> AtAsync<T>(string server, Task<T> work)
    {
        if (!work.IsCompletedSuccessfully) await AtAsync(server, (Task)work);
        return await work;
    }

    /// <summary>Adds to a server's error what the command was doing.</summary>
    /// <param name="remedy">For an error that a retry would not resolve.</param>
    public static async Task DuringAsync(string activity, Task work, string? remedy = null)
    {
        try
        {
            await work;
        }
        catch (PostgresException error)
        {
            var advice = remedy is null || IsTransient(error) ? "" : $". {remedy}";
            throw new MigrationException($"{activity} failed: {Describe(error)}{advice}")
            {
                IsTransient = IsTransient(error),
                Data = { [ServerKey] = error.Data[ServerKey] },
            };
        }
    }
}
