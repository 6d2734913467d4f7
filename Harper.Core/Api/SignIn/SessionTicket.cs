using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Records;

namespace Harper.Core.SignIn;

/// <summary>Names the session of a person, without the secret that opens it. Its token is <c>hp_SECRET_WHERE</c>.</summary>
/// <param name="Hash">That of the secret. Nodes store only this, so a backup opens no session.</param>
/// <param name="Origin">With <paramref name="Version"/> the write that has stored the session, for which a node waits that lacks it.</param>
internal sealed partial record SessionTicket(string User, string Hash, string Origin, double Version)
{
    public string Id => IdOf(User, Hash);

    public static string IdOf(string user, string hash) => $"{user}/{hash}";

    public static string TokenOf(string user, string secret, Stamp written) => $"hp_{secret}_" + Base64Url.EncodeToString(
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{user} {written.Version:R} {written.Origin}")));

    /// <summary>Null: the text is no token of a person.</summary>
    public static SessionTicket? OfToken(string text)
    {
        if (!text.StartsWith("hp_", StringComparison.Ordinal) || TokenForm().Match(text) is not { Success: true } token) return null;
        var where = token.Groups[2].ValueSpan;
        return Base64Url.IsValid(where) && Encoding.UTF8.GetString(Base64Url.DecodeFromChars(where)).Split(' ', 3) is [var user, var time, var origin]
            && PersonName.UserOf(user) == user && double.TryParse(time, NumberStyles.Float, CultureInfo.InvariantCulture, out var version)
            && double.IsFinite(version)
            ? new SessionTicket(user, ApiKey.HashOf(token.Groups[1].Value), origin, version)
            : null;
    }

    [GeneratedRegex(@"^hp_([0-9a-f]{64})_([A-Za-z0-9_-]{1,1024})\z")]
    private static partial Regex TokenForm();
}
