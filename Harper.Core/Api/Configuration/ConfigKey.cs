using System.Collections.Immutable;

namespace Harper.Core.Configuration;

/// <summary>How the value of a key is written.</summary>
public enum ConfigKind
{
    Text,

    /// <summary>A file or a folder: absolute, below the home folder (<c>~/</c>), or below the root folder.</summary>
    Path,

    /// <summary>A host name or an IP address. A number is taken as text.</summary>
    Host,
    Flag,
    Whole,

    /// <summary>Milliseconds, or a number with a unit.</summary>
    Milliseconds,

    /// <summary>Seconds, or a number with a unit. <c>M</c> is 30 days.</summary>
    Duration,

    /// <summary>How long a token is valid: seconds, or a number with a unit. The original ignores the case of these units, so <c>M</c> is a minute.</summary>
    TokenLife,

    /// <summary>Bytes, or a number with a unit: <c>64M</c>.</summary>
    Size,

    /// <summary>A port number, <c>host:port</c>, or null for none.</summary>
    Port,
    Choice,

    /// <summary>A list of texts, or one text with commas between the items.</summary>
    Texts,

    /// <summary>A list of IP networks or IP addresses.</summary>
    Networks,
    Url,
    Routes,
    Databases,

    /// <summary>Any value: a section that has a reader of its own, or a value that is kept as it is.</summary>
    Anything,
}

/// <summary>Whether this node obeys a key.</summary>
public enum ConfigService
{
    /// <summary>The node does what the key says.</summary>
    Served,

    /// <summary>A valid key for something that does not exist yet. A warning at start names the keys that ask for such things.</summary>
    NotYet,

    /// <summary>Accepted because the original has the key. It has no effect here.</summary>
    WithoutEffect,
}

/// <summary>One key of the configuration, with all that the program knows about it.</summary>
/// <param name="Path">The parts with dots between them. The part <c>*</c> stands for any name.</param>
public sealed record ConfigKey(string Path, ConfigKind Kind)
{
    /// <summary>The default, as it would be written in the file; null: there is none.</summary>
    public string? Default { get; init; }

    public long Min { get; init; }

    public long Max { get; init; } = long.MaxValue;

    /// <summary>How many bytes the unit K of a size stands for. M is this many K, and G this many M.</summary>
    public int Thousand { get; init; } = 1024;

    public ImmutableArray<string> Choices { get; init; } = [];

    public ConfigService Service { get; init; }

    /// <summary>Describes the key in a sentence of Markdown, for docs/reference/configuration.md and <c>harper config keys</c>.</summary>
    public string Says { get; init; } = "";

    /// <summary>
    /// Whether another node may set the key here for its operator (<c>set_configuration</c> with <c>replicated: true</c>). Only amounts, durations and what is
    /// logged may be set so. Which nodes this node admits and dials, and where it listens, fetches and writes, must be set on the node itself, because nothing
    /// proves who the operator of another node is.
    /// </summary>
    public bool SetByNodes { get; init; }

    /// <summary>
    /// Whether the value is a section of its own form. If several sources set parts of it, the parts are joined. Where two sources set the same part, the
    /// stronger source wins. So a variable can change one setting of a section that is in the file.
    /// </summary>
    public bool IsJoined => !Below.IsEmpty;

    /// <summary>The keys within this section, with dots. Variables, flags and set_configuration can set each of them by its name.</summary>
    public ImmutableArray<string> Below { get; init; } = [];

    public string[] Parts { get; } = Path.Split('.');

    /// <summary>The name in the environment, on the command line and in set_configuration. Its case does not matter.</summary>
    public string FlatName { get; } = Path.Replace('.', '_').ToUpperInvariant();

    public bool HasWildcard => Path.Contains('*');

    /// <summary>The values that the key can have, in words for messages and docs/reference/configuration.md.</summary>
    public string Allowed => Kind switch
    {
        ConfigKind.Text => "a text",
        ConfigKind.Path => "a path",
        ConfigKind.Host => "a host name or an IP address",
        ConfigKind.Flag => "true or false",
        ConfigKind.Whole => Range("a whole number"),
        ConfigKind.Milliseconds => Range("milliseconds, or a number with a unit such as 30s"),
        ConfigKind.Duration => "seconds, or a number with a unit: 45s, 30m, 12h, 3d, 2w, 1M (30 days), 1y",
        ConfigKind.TokenLife => "seconds, or a number with a unit: 45s, 30m, 12h, 3d, 2w, 1y",
        ConfigKind.Size => "bytes, or a number with a unit: 512K, 64M, 1G" + (Min > 0 ? $"; at least {Min}" : ""),
        ConfigKind.Port => "a port number from 1 to 65535, 'host:port', or null for no listener",
        ConfigKind.Choice => "one of " + string.Join(", ", Choices),
        ConfigKind.Texts => "a list of texts",
        ConfigKind.Networks => "a list of networks such as 10.1.0.0/16 or fd00:1::/64, or of IP addresses",
        ConfigKind.Url => "a URL such as ws://server-one:9933",
        ConfigKind.Routes => "a list of routes, each 'host', 'host:port', a ws:// URL, or an object with hostname or url",
        ConfigKind.Databases => "'*' or a list of database names or objects {name, sharded, replicateTo}",
        _ => "anything",
    };

    private string Range(string what) =>
        Max == long.MaxValue ? (Min > 0 ? $"{what}, at least {Min}" : what) : $"{what}, from {Min} to {Max}";
}
