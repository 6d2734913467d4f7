namespace Harper.Core.Keys;

/// <summary>Turns names that callers give, such as those of users, roles and jobs, into the keys of their rows.</summary>
internal static class NameKey
{
    /// <summary>Null: the name cannot be a key, so no row has it.</summary>
    public static RecordKey? Of(string name)
    {
        if (name.Length > RecordKey.MaxBytes) return null;
        try
        {
            return KeyCodec.FromText(name);
        }
        catch (KeyFormatException)
        {
            return null;
        }
    }
}
