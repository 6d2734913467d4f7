using System.Collections.Immutable;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Harper.Host.Configuration;

/// <summary>
/// Reads one document into configuration nodes with YamlDotNet's event parser, which builds no object model and guesses no types. Aliases are replaced by the
/// values that they name.
/// </summary>
internal sealed class YamlReader(Parser parser)
{
    private const int MaxDepth = 32;

    /// <summary>How many values all aliases together may copy, so that a few lines cannot become a million values.</summary>
    private const int MaxCopied = 10_000;

    private readonly Dictionary<AnchorName, (ConfigNode Node, int Size)> _named = [];
    private int _size;
    private int _copied;

    /// <exception cref="YamlTextException">The text cannot be a configuration.</exception>
    public ConfigNode Read()
    {
        parser.Consume<StreamStart>();
        if (parser.Accept<StreamEnd>(out _)) return ConfigNode.Null;
        parser.Consume<DocumentStart>();
        var node = ReadNode(0);
        parser.Consume<DocumentEnd>();
        while (parser.TryConsume<DocumentStart>(out var next))
        {
            if (!ReadNode(0).IsNullScalar)
                throw new YamlTextException(next.Start, "a second document begins here, of which nothing would be read: take the line '---' away, and write each section once");
            parser.Consume<DocumentEnd>();
        }
        return node;
    }

    private ConfigNode ReadNode(int depth)
    {
        if (depth > MaxDepth) throw new YamlTextException(parser.Current?.Start ?? Mark.Empty, $"nested deeper than {MaxDepth} levels");
        if (parser.TryConsume<AnchorAlias>(out var alias)) return Named(alias);
        var before = _size++;
        var (anchor, node) = ReadValue(depth);
        if (!anchor.IsEmpty) _named[anchor] = (node, _size - before);
        return node;
    }

    private (AnchorName Anchor, ConfigNode Node) ReadValue(int depth)
    {
        if (parser.TryConsume<Scalar>(out var scalar))
        {
            var isText = scalar.Style is not ScalarStyle.Plain || scalar.Tag == "tag:yaml.org,2002:str";
            return (scalar.Anchor, new ConfigNode.Scalar(scalar.Value, isText) { Line = (int)scalar.Start.Line, LastLine = LastOf(scalar) });
        }
        if (parser.TryConsume<SequenceStart>(out var list))
        {
            var items = ImmutableArray.CreateBuilder<ConfigNode>();
            while (!parser.Accept<SequenceEnd>(out _)) items.Add(ReadNode(depth + 1));
            var end = parser.Consume<SequenceEnd>();
            return (list.Anchor, new ConfigNode.List(items.ToImmutable()) { Line = (int)list.Start.Line, LastLine = (int)(list.Style == SequenceStyle.Flow ? end.End : list.Start).Line });
        }
        var map = parser.Consume<MappingStart>();
        var entries = ImmutableArray.CreateBuilder<KeyValuePair<string, ConfigNode>>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        ConfigNode? merged = null;
        while (!parser.Accept<MappingEnd>(out _)) ReadEntry(entries, names, ref merged, depth);
        var last = parser.Consume<MappingEnd>();
        return (map.Anchor, Merge(new ConfigNode.Map(entries.ToImmutable()) { Line = (int)map.Start.Line, LastLine = (int)(map.Style == MappingStyle.Flow ? last.End : map.Start).Line }, merged));
    }

    /// <summary>The parser ends a text of several lines at the start of the next line, which does not belong to it.</summary>
    private static int LastOf(Scalar scalar) => (int)(scalar.End.Column <= 1 && scalar.End.Line > scalar.Start.Line ? scalar.End.Line - 1 : scalar.End.Line);

    private void ReadEntry(ImmutableArray<KeyValuePair<string, ConfigNode>>.Builder entries, HashSet<string> names, ref ConfigNode? merged, int depth)
    {
        var key = parser.Consume<Scalar>();
        if (!names.Add(key.Value)) throw new YamlTextException(key.Start, $"'{key.Value}' stands here twice");
        var value = ReadNode(depth + 1);
        if (key is { Value: "<<", Style: ScalarStyle.Plain }) merged = value;
        else entries.Add(new(key.Value, value with { Line = (int)key.Start.Line, LastLine = value is ConfigNode.Scalar { Text: "" } ? (int)key.Start.Line : Math.Max(value.LastLine, (int)key.Start.Line) }));
    }

    /// <summary>Adds the values of a merge key (<c>&lt;&lt;</c>) that the section does not set itself.</summary>
    private static ConfigNode.Map Merge(ConfigNode.Map map, ConfigNode? merged)
    {
        foreach (var other in merged is ConfigNode.List list ? list.Items : merged is null ? [] : [merged])
            if (other is ConfigNode.Map below)
                foreach (var (name, value) in below.Entries)
                    if (map.Find(name) is null) map = map.With(name, value);
        return map;
    }

    private ConfigNode Named(AnchorAlias alias)
    {
        if (!_named.TryGetValue(alias.Value, out var known)) throw new YamlTextException(alias.Start, $"'*{alias.Value}' names nothing that ends before it");
        _copied += known.Size;
        _size += known.Size;
        return _copied <= MaxCopied ? known.Node : throw new YamlTextException(alias.Start, $"aliases stand for more than {MaxCopied} values; write the values themselves");
    }
}

/// <summary>An error whose message already tells the author of the text what to change.</summary>
internal sealed class YamlTextException(Mark place, string message) : YamlException(place, place, message);
