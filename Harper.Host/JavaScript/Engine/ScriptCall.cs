using Harper.Actors.Resources;

namespace Harper.Host.JavaScript.Engine;

/// <summary>A question to the code, which replies now or after waiting.</summary>
/// <param name="entry">The function of <c>entries.js</c> that takes it.</param>
internal sealed class ScriptCall(string entry, params object?[] arguments) : TaskCompletionSource<ScriptReply>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public long Made { get; } = Environment.TickCount64;

    public ResourceRequest? Request { get; init; }

    /// <summary>The isolate that has the call; null: whichever is free first.</summary>
    public Isolate? Isolate { get; set; }

    /// <summary>The call's number in its isolate, and that of its request's transaction.</summary>
    public long Id { get; set; }

    /// <summary>The tag of the record that the request's URL names, once the code has read it.</summary>
    public string? RecordTag { get; set; }

    /// <summary>A write was committed under the conditions of the request.</summary>
    public bool HasMetConditions { get; set; }

    public object?[] Arguments => [entry, Id, .. arguments];

    /// <summary>A further question about this call, to the same isolate.</summary>
    public ScriptCall Then(string next, object? argument = null) => new(next, Id, argument) { Isolate = Isolate };
}

/// <param name="Body">A text, bytes or null.</param>
/// <param name="Headers">Names and values, a line for each.</param>
internal sealed record ScriptReply(int Status, ReplyForm Form, object? Body, string? Headers);

internal enum ReplyForm
{
    /// <summary>The body is one value in JSON.</summary>
    Value,

    /// <summary>The body is sent as it is.</summary>
    Raw,

    /// <summary>The body holds the first elements of a long list.</summary>
    Elements,
}
