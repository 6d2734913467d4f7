namespace Harper.Tests.Histories;

/// <summary>What the answers about a record mean. Its state is its value, and each value is written only once.</summary>
internal static class Register
{
    public const string Absent = "";

    public static Func<string, string?> Read(string value) => state => state == value ? state : null;

    public static Func<string, string?> Put(string value) => _ => value;

    public static Func<string, string?> Swap(string expected, string value) => state => state == expected ? value : null;

    /// <summary>A write was refused, because the record did not have this value.</summary>
    public static Func<string, string?> Differs(string expected) => state => state != expected ? state : null;

    public static Func<string, string?> Delete() => state => state != Absent ? Absent : null;
}
