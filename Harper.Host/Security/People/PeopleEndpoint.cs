using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.SignIn;
using Harper.Host.Http;
using Harper.Host.Http.Rest;

namespace Harper.Host.Security.People;

/// <summary>
/// Where people sign up, in and out. No cookie is set or taken, so a page of another site can do nothing here in a visitor's name.
/// </summary>
/// <param name="check">Null: nobody is asked about a sign-up.</param>
internal sealed class PeopleEndpoint(
    RequestFront front, Authentication authentication, PersonAccounts accounts, SignUpCheck? check, TimeSpan sessionLife, string spoolFolder) : IDataPath
{
    public const string Path = "/.well-known/harper-people/";

    private const int MostBodyBytes = 16 << 10;

    private static readonly string[] Calls = ["sign-up", "sign-in", "sign-out", "password", "find"];

    private PersonSessions Sessions => authentication.Passes.People;

    public bool Serves(ReadOnlySpan<char> path) => path.StartsWith(Path, StringComparison.Ordinal) && Calls.Contains(path[Path.Length..].ToString());

    public async ValueTask AnswerAsync(HttpContext context, long started, Func<DataSession, ResourceRequest> requestOf)
    {
        if (authentication.Passes.WhyNoPeople() is { } reason)
            throw new OperationError(403, $"People cannot sign up or in here, because {reason}");
        var body = await ReadAsync(context).ConfigureAwait(false);
        var answer = await (context.Request.Path.Value![Path.Length..] switch
        {
            "sign-up" => SignUpAsync(context, body, requestOf),
            "sign-in" => SignInAsync(context, body),
            "sign-out" => SignOutAsync(context),
            "password" => ChangePasswordAsync(context, body),
            _ => FindAsync(context, body),
        }).ConfigureAwait(false);
        context.Response.Headers.CacheControl = "no-store";
        await AnswerWriter.WriteAsync(context, new OperationAnswer(200, json => JsonSerializer.Serialize(json, answer)), started, context.RequestAborted)
            .ConfigureAwait(false);
    }

    private static string Text(JsonElement body, string name) => JsonMembers.Text(body, name) ?? throw OperationError.Bad($"'{name}' must be a text");

    /// <summary>A form of another site cannot send JSON's content type.</summary>
    private async Task<JsonElement> ReadAsync(HttpContext context)
    {
        var request = context.Request;
        if (!HttpMethods.IsPost(request.Method) || !request.HasJsonContentType())
            throw OperationError.Bad("Send a POST with a JSON object, and with the Content-Type application/json");
        using var body = await RequestBody.ReadAsync(request, MostBodyBytes, spoolFolder, context.RequestAborted, tooLarge: TooLarge).ConfigureAwait(false);
        return ClaimJson.Read(body.Bytes.Span) ?? throw OperationError.Bad("The body must be a JSON object");

        static OperationError TooLarge() => new(413, $"The body may have {MostBodyBytes >> 10} KiB");
    }

    private async Task<object> SignUpAsync(HttpContext context, JsonElement body, Func<DataSession, ResourceRequest> requestOf)
    {
        var (user, cancellation) = (PersonName.Require(Text(body, "name")), context.RequestAborted);
        var person = await AuditedAsync(context, user, "sign_up", accounts.AddAsync(user, Text(body, "password"), CheckAsync, cancellation))
            .ConfigureAwait(false);
        return await BeginSessionAsync(person, cancellation).ConfigureAwait(false);

        Task CheckAsync() => check?.RunAsync(user, JsonMembers.Find(body, "details"), requestOf, cancellation) ?? Task.CompletedTask;
    }

    private async Task<object> SignInAsync(HttpContext context, JsonElement body)
    {
        var (user, password, device) = (PersonName.UserOf(Text(body, "name")), Text(body, "password"), JsonMembers.Text(body, "device"));
        var person = user is null ? null
            : await accounts.VerifyAsync(user, password, context.Connection.RemoteIpAddress, device, context.RequestAborted).ConfigureAwait(false);
        if (person is null)
            throw authentication.Refused(user ?? "?", AuditSource.Of("http", context.Connection.RemoteIpAddress), "The name or the password is wrong");
        return await BeginSessionAsync(person, context.RequestAborted).ConfigureAwait(false);
    }

    private async Task<object> SignOutAsync(HttpContext context)
    {
        await Sessions.EndAsync(await SessionOfAsync(context).ConfigureAwait(false), context.RequestAborted).ConfigureAwait(false);
        return new { };
    }

    private async Task<object> ChangePasswordAsync(HttpContext context, JsonElement body)
    {
        var session = await SessionOfAsync(context).ConfigureAwait(false);
        var (old, password) = (Text(body, "password"), Text(body, "newPassword"));
        var changing = accounts.ChangePasswordAsync(session, old, password, context.Connection.RemoteIpAddress, context.RequestAborted);
        var hash = await AuditedAsync(context, session.User, "change_password", changing).ConfigureAwait(false);
        return new { device = DeviceProof.For(hash) };
    }

    private Task<T> AuditedAsync<T>(HttpContext context, string user, string action, Task<T> running) =>
        authentication.Audit.RecordSelfServiceAsync(new AuditEvent(user, AuditSource.Of("http", context.Connection.RemoteIpAddress), action), running);

    private async Task<object> FindAsync(HttpContext context, JsonElement body)
    {
        await SessionOfAsync(context).ConfigureAwait(false);
        var user = PersonName.UserOf(Text(body, "name"));
        return new { user = user is not null && await accounts.ExistsAsync(user, context.RequestAborted).ConfigureAwait(false) ? user : null };
    }

    private async Task<object> BeginSessionAsync(Person person, CancellationToken cancellation)
    {
        var (token, expires) = await Sessions.BeginAsync(person, sessionLife, cancellation).ConfigureAwait(false);
        return new { user = person.Id, token, expires, device = DeviceProof.For(person.Password!) };
    }

    private async Task<SessionTicket> SessionOfAsync(HttpContext context) => (await front.CallerAsync(context).ConfigureAwait(false)).Pass?.Session
        ?? throw new OperationError(403, "This call needs the token of a person who has signed up");
}
