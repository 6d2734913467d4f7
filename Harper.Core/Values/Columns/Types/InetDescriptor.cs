using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

internal sealed class InetDescriptor() : TypeDescriptor(TypeFamily.Inet, new(869, 1041, "inet", null, -1, 'I', PgForm.Ranked))
{
    private const byte Version4 = 2, Version6 = 3;

    public override string Wanted(ColumnType type) => "an IP address";

    public override string? Normalize(ColumnType type, string text) => InetText.Parse(text)?.ToString();

    public override string? RankOf(ColumnType type, string text) => InetText.Parse(text)?.Rank;

    public override string CastToText(string stored) => InetText.Parse(stored)!.WithPrefix;

    public override byte[] Send(string stored)
    {
        var (address, prefix) = InetText.Parse(stored)!;
        return [address.Length == 4 ? Version4 : Version6, (byte)prefix, 0, (byte)address.Length, .. address];
    }

    public override string? Receive(ReadOnlySpan<byte> bytes) =>
        bytes is [_, var prefix, _, (4 or 16) and var length, .. var address] && address.Length == length
            ? new InetText(address.ToArray(), prefix).WithPrefix : null;
}

/// <summary>The address of a host with the length of its network's prefix, as a column stores it: <c>10.0.0.1</c> or <c>2001:db8::1/64</c>.</summary>
internal sealed partial record InetText(byte[] Address, int Prefix)
{
    /// <summary>In PostgreSQL's order as a text: by version, by network, with a network before those within it, and then by the whole address.</summary>
    public string Rank
    {
        get
        {
            var bits = string.Concat(Address.Select(octet => octet.ToString("B8", CultureInfo.InvariantCulture)));
            return $"{(Address.Length == 4 ? 4 : 6)}{bits[..Prefix]}/{Convert.ToHexString(Address)}";
        }
    }

    public string WithPrefix => string.Create(CultureInfo.InvariantCulture, $"{new IPAddress(Address)}/{Prefix}");

    /// <summary>Null: the text is no address.</summary>
    public static InetText? Parse(string text)
    {
        if (Spelled().Match(text) is not { Success: true, Groups: var parts } || !IPAddress.TryParse(parts["host"].ValueSpan, out var host)) return null;
        var address = host.GetAddressBytes();
        var prefix = parts["prefix"].Success ? int.Parse(parts["prefix"].ValueSpan, CultureInfo.InvariantCulture) : 8 * address.Length;
        return prefix <= 8 * address.Length ? new InetText(address, prefix) : null;
    }

    public override string ToString() => Prefix == 8 * Address.Length ? new IPAddress(Address).ToString() : WithPrefix;

    // The parser of .NET alone would take 1 for 0.0.0.1, and 010 for 8.
    [GeneratedRegex(@"\A(?<host>((0|[1-9][0-9]{0,2})\.){3}(0|[1-9][0-9]{0,2})|[0-9a-fA-F]{0,4}:[0-9a-fA-F:.]{1,44})(/(?<prefix>[0-9]{1,3}))?\z")]
    private static partial Regex Spelled();
}
