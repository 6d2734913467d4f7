namespace Harper.Core.Buckets;

/// <summary>The names of the objects, which are the same in a bucket and in a folder.</summary>
internal static class ObjectNames
{
    /// <summary>Has one object for each chain, by which readers find it and try their passphrase.</summary>
    public const string Chains = "chains/";

    private const int Digits = 12;

    /// <summary>The name of the node is cut here, because version 0.2 takes no id of 80 characters.</summary>
    private const int LongestNode = 46;

    /// <param name="chance">128 random bits, because the id is the salt of the passphrase.</param>
    public static string NewChain(string node, Guid chance) => $"{Shortened(node)}-{chance:N}";

    /// <summary>Whether the id of a chain begins with the name of this node.</summary>
    public static bool IsChainOf(string id, string node) => Shortened(id[..Math.Max(0, id.LastIndexOf('-'))]) == Shortened(node);

    /// <summary>Ids come from other nodes too, and must not lead out of a folder.</summary>
    public static bool IsChain(string id) => id.Length is > 12 and < 80 && id.All(sign => char.IsAsciiLetterOrDigit(sign) || sign == '-');

    public static string ChainOf(string name) => name.StartsWith(Chains, StringComparison.Ordinal) ? name[Chains.Length..] : name[..name.IndexOf('/')];

    public static string Segments(string chain) => $"{chain}/log/";

    public static string Segment(string chain, long number) => $"{Segments(chain)}{number:D12}";

    public static string Bundles(string chain) => $"{chain}/data/";

    public static string NewBundle(string chain, long segment, Guid chance) => $"{Bundles(chain)}{segment:D12}-{chance.ToString("N")[^12..]}";

    public static IEnumerable<string> Parts(Bundle bundle) => Enumerable.Range(0, bundle.Parts).Select(part => Part(bundle.Name, part));

    public static string Part(string bundle, int part) => $"{bundle}-{part}";

    /// <summary>The segment that an object is, or with which it was begun; null: the name is none of ours.</summary>
    public static long? NumberOf(string name) =>
        name[(name.LastIndexOf('/') + 1)..] is { Length: >= Digits } last && long.TryParse(last.AsSpan(0, Digits), out var number) ? number : null;

    private static string Shortened(string node) =>
        string.Concat(node.Take(LongestNode).Select(sign => char.IsAsciiLetterOrDigit(sign) ? char.ToLowerInvariant(sign) : '-'));
}
