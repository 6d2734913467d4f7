using System.Text.Json;

namespace Harper.Tests.Model.Expected;

internal enum Verb
{
    /// <summary>Replaces the record, or creates it.</summary>
    Put,

    /// <summary>Creates the record, or else changes its attributes.</summary>
    Upsert,

    /// <summary>Is refused where the record exists.</summary>
    Insert,

    /// <summary>Is refused where no record exists.</summary>
    Update,

    Delete,
}

/// <summary>What a user wants done to one record, on whichever road.</summary>
/// <param name="Key">Null: the node makes one.</param>
internal sealed record Write(Verb Verb, Table Table, string? Key, RecordValues Values)
{
    /// <summary>The write's own time of expiry, in seconds since the history began.</summary>
    public int? Expires { get; init; }

    /// <summary>Its node reaches no holder of the record, so it cannot tell whether that exists.</summary>
    public bool IsBlind { get; init; }

    /// <summary>Its photo travels as the file of a form.</summary>
    public bool IsUpload { get; init; }

    /// <summary>A device has made it to a record that exists, so it neither creates one nor brings one back.</summary>
    public bool IsEditOfDevice { get; init; }

    public bool Adds => Values.Values.Any(value => AmountOf(value) is not null);

    public bool IsWrong => Shop.Fields.Any(one => one.Wrong.Any(wrong => JsonElement.DeepEquals(wrong, Values.Member(one.Name))));

    public static JsonElement Addition(int amount) => Json.Of(new { __op__ = "add", value = amount });

    public static int? AmountOf(JsonElement value) => value.Member("__op__").IsNull() ? null : value.GetProperty("value").GetInt32();

    public override string ToString() =>
        $"{Verb} {Table}/{Key}{(Verb == Verb.Delete ? "" : " " + Json.Text(Values).Replace(Shop.Padding, "...", StringComparison.Ordinal))}"
        + (Expires is { } time ? $" that expires at {time} s" : "") + (IsUpload ? " as a form" : "");
}
