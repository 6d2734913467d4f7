namespace Harper.Core.Values;

/// <summary>Reads values as programs spell them in conditions.</summary>
internal static class Spelled
{
    /// <summary>True and false in any case, and 1 and 0; null: the text is neither.</summary>
    public static bool? Truth(string text) => text is "1" or "0" ? text == "1" : bool.TryParse(text, out var truth) ? truth : null;
}
