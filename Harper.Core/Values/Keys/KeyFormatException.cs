namespace Harper.Core.Keys;

/// <summary>Thrown for a value that cannot be a key, and for bytes that are not a key.</summary>
public sealed class KeyFormatException(string message) : FormatException(message);
