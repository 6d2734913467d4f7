using System.Text.Json;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript;

/// <summary>A rule that the code has set with <c>setResidency</c> or <c>setResidencyById</c> (<c>residency.js</c>).</summary>
internal sealed record ScriptResidency(string Database, string Table, bool ByKey)
{
    public ResidencyFunction In(IsolatePool pool, ScriptValues values) => new(async (record, cancellation) =>
    {
        var argument = values.ToScript(json =>
        {
            if (ByKey) KeyCodec.WriteJson(record.Key.Span, json);
            else JsonRecordWriter.Write(record.Record, json);
        });
        var reply = await pool.RunAsync(new ScriptCall("place", $"{Database}/{Table}", argument)).WaitAsync(cancellation).ConfigureAwait(false);
        var where = JsonElement.Parse((string)reply.Body!);
        return where.ValueKind switch
        {
            JsonValueKind.Number => new Placement { Shard = where.GetInt32() },
            JsonValueKind.Array => new Placement { Nodes = [.. where.EnumerateArray().Select(name => new NodeName(name.GetString()!))] },
            _ => null,
        };
    }, ByKey);
}
