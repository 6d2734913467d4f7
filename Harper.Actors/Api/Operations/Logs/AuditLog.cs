using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Operations;

namespace Harper.Actors.Operations;

/// <summary>Writes one line of JSON for each administrative change and each failed login, on any API. Safe for any thread.</summary>
/// <param name="write">Null: auditing is off.</param>
internal sealed class AuditLog(Action<string>? write, TimeProvider time)
{
    /// <summary>Anybody can fail to log in, and must not be able to push the other lines out of the log.</summary>
    public const int MaxLoginsPerMinute = 600;

    private const int MaxUserChars = 250, MaxTargetChars = 2000;

    public static readonly AuditLog Off = new(null, TimeProvider.System);

    private readonly Lock _gate = new();
    private long _minuteBegan = time.GetTimestamp();
    private long _logins, _skipped, _skippedEvents;
    private AuditBudget _budget = new();

    /// <summary>Whether a user name is really a token or a key, which must not be logged.</summary>
    public Func<string, bool> IsSecret { get; init; } = static _ => false;

    /// <param name="code">The HTTP status or SQLSTATE of a failure. Its message may quote values, and is not logged.</param>
    public void Write(AuditEvent audited, AuditOutcome outcome, string? code = null)
    {
        if (write is null) return;
        var line = LineOf(audited, outcome, code);
        var mayBeChange = outcome is AuditOutcome.Success or AuditOutcome.Unknown && !audited.IsUnprivileged;
        if (mayBeChange || TrySpend(audited.User ?? "", line.ToJsonString().Length)) Append(line);
        else Interlocked.Increment(ref _skippedEvents);
    }

    private bool TrySpend(string user, int bytes)
    {
        lock (_gate)
        {
            RenewLimitsIfDue();
            return _budget.TrySpend(user, bytes);
        }
    }

    private void RenewLimitsIfDue()
    {
        if (time.GetElapsedTime(_minuteBegan).TotalMinutes < 1) return;
        (_minuteBegan, _logins, _budget) = (time.GetTimestamp(), 0, new AuditBudget());
    }

    private static JsonObject LineOf(AuditEvent audited, AuditOutcome outcome, string? code)
    {
        var line = new JsonObject
        {
            ["user"] = audited.User is { } user ? AuditedOperations.Cut(user, MaxUserChars) : null,
            ["from"] = audited.Source.Address,
            ["api"] = audited.Source.Api,
            ["action"] = audited.Action,
            ["outcome"] = JsonNamingPolicy.SnakeCaseLower.ConvertName(outcome.ToString()),
        };
        if (code is not null) line["code"] = code;
        if (audited.Target is not "") line["target"] = AuditedOperations.Cut(audited.Target, MaxTargetChars);
        return line;
    }

    private void Append(JsonObject line)
    {
        if (Interlocked.Exchange(ref _skippedEvents, 0) is > 0 and var events) line["skipped_actions"] = events;
        if (Interlocked.Exchange(ref _skipped, 0) is > 0 and var skipped) line["skipped_logins"] = skipped;
        write?.Invoke(line.ToJsonString());
    }

    public void WriteFailedLogin(string? user, AuditSource source) => WriteLimited(new AuditEvent(user, source, "login"), AuditOutcome.Denied, null);

    /// <summary>Records a person's change of their own account. Anybody can attempt one, so failures share the limit of failed logins.</summary>
    public async Task<T> RecordSelfServiceAsync<T>(AuditEvent audited, Task<T> running)
    {
        try
        {
            var result = await running.ConfigureAwait(false);
            Write(audited, AuditOutcome.Success);
            return result;
        }
        catch (Exception failure)
        {
            var status = (failure as OperationError)?.Status;
            WriteLimited(audited, OutcomeOf(status), status?.ToString(CultureInfo.InvariantCulture));
            throw;
        }
    }

    private void WriteLimited(AuditEvent audited, AuditOutcome outcome, string? code)
    {
        bool isWithinLimit;
        lock (_gate)
        {
            RenewLimitsIfDue();
            isWithinLimit = ++_logins <= MaxLoginsPerMinute;
        }

        if (isWithinLimit) Append(LineOf(audited, outcome, code));
        else Interlocked.Increment(ref _skipped);
    }

    public bool Records(string operation, OperationFields fields) =>
        write is not null && (AuditedOperations.IsChange(operation, fields) || AuditedOperations.IsLogin(operation));

    /// <summary>Runs an operation that is a change or a login, and records its outcome.</summary>
    public async Task<OperationAnswer> RecordAsync(string operation, OperationFields fields, string? user, AuditSource source, Task<OperationAnswer> running)
    {
        int? status = null;
        try
        {
            var answer = await running.ConfigureAwait(false);
            status = answer.Status;
            return answer;
        }
        finally
        {
            var code = status >= 400 ? status.Value.ToString(CultureInfo.InvariantCulture) : null;
            if (!AuditedOperations.IsLogin(operation))
                Write(new AuditEvent(user, source, operation, AuditedOperations.TargetOf(fields)), OutcomeOf(status), code);
            else if (status == 401)
                WriteFailedLogin(fields.Text("username") is { } name && !IsSecret(name) ? name : null, source);
        }
    }

    /// <param name="status">Null: the caller went away.</param>
    private static AuditOutcome OutcomeOf(int? status) => status switch
    {
        < 400 => AuditOutcome.Success,
        401 or 403 => AuditOutcome.Denied,
        null or 504 => AuditOutcome.Unknown,
        _ => AuditOutcome.Failed,
    };
}
