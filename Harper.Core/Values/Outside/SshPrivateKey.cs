using System.Buffers.Binary;
using System.Text;

namespace Harper.Core.Outside;

/// <summary>What can be told from the text of a private key before <c>ssh</c> is given it.</summary>
public static class SshPrivateKey
{
    private const string Ending = "PRIVATE KEY-----";
    private static readonly byte[] Magic = "openssh-key-v1\0"u8.ToArray();

    /// <summary>Why ssh could not use the key; null: nothing speaks against it.</summary>
    public static string? ProblemOf(string text)
    {
        if (!text.TrimStart().StartsWith("-----BEGIN ", StringComparison.Ordinal) || !text.Contains(Ending, StringComparison.Ordinal))
            return "'key' must be the text of a private key, from its line '-----BEGIN ... PRIVATE KEY-----' to its end";
        var isLocked = text.Contains("ENCRYPTED", StringComparison.Ordinal) || Blob(text) is { } blob && TextAt(blob, Magic.Length, out _) is { } cipher && cipher != "none";
        return isLocked ? "'key' is protected by a passphrase, which a node has no way to ask for: give one without (ssh-keygen -p removes it)" : null;
    }

    /// <summary>The public half, as a host of repositories wants it; null: the form of the key does not show it.</summary>
    public static string? PublicHalf(string text)
    {
        if (Blob(text) is not { } blob) return null;
        var at = Magic.Length;
        for (var skipped = 0; skipped < 3; skipped++)
            if (TextAt(blob, at, out at) is null) return null;
        at += 4;
        var begin = at + 4;
        return TextAt(blob, at, out var end) is not null && TextAt(blob, begin, out _) is { } kind ? $"{kind} {Convert.ToBase64String(blob, begin, end - begin)}" : null;
    }

    /// <summary>The content of a key in the form of OpenSSH; null: it has another form.</summary>
    private static byte[]? Blob(string text)
    {
        const string begin = "-----BEGIN OPENSSH PRIVATE KEY-----";
        var from = text.IndexOf(begin, StringComparison.Ordinal) + begin.Length;
        var to = text.IndexOf("-----END", StringComparison.Ordinal);
        if (from < begin.Length || to < from) return null;
        var encoded = text[from..to];
        var blob = new byte[encoded.Length];
        return Convert.TryFromBase64String(encoded, blob, out var length) && blob.AsSpan(0, length).StartsWith(Magic) ? blob[..length] : null;
    }

    /// <summary>A text with its length in front of it; null: the content ends before.</summary>
    private static string? TextAt(byte[] blob, int at, out int next)
    {
        next = at;
        if (at + 4 > blob.Length) return null;
        var length = BinaryPrimitives.ReadInt32BigEndian(blob.AsSpan(at));
        if (length < 0 || length > blob.Length - at - 4) return null;
        next = at + 4 + length;
        return Encoding.ASCII.GetString(blob, at + 4, length);
    }
}
