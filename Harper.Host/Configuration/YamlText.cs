using System.Buffers;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Harper.Host.Configuration;

/// <summary>Converts YAML text to configuration nodes and back.</summary>
internal static partial class YamlText
{
    private static readonly SearchValues<char> Plain = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._/-");

    /// <summary>Throws <see cref="YamlException"/> with line, column and what to change when the text is not YAML.</summary>
    public static ConfigNode Parse(string text)
    {
        // The parser takes a zero byte for the end of the text and would silently ignore everything after it.
        if (text.IndexOf('\0', StringComparison.Ordinal) is >= 0 and var zero)
        {
            var place = new Mark(zero, text.AsSpan(0, zero).Count('\n') + 1, zero - text.LastIndexOf('\n', zero));
            throw new YamlTextException(place, "a zero byte stands here; the file is damaged, take it back from the folder 'backup', or it is saved as UTF-16 without its mark: save it as UTF-8");
        }
        using var reader = new StringReader(text);
        var parser = new Parser(reader);
        try
        {
            return new YamlReader(parser).Read();
        }
        catch (InvalidOperationException)
        {
            // The scanner fails in this way on some broken flow lists.
            throw new YamlTextException(parser.Current?.End ?? Mark.Empty, "a list or an object that is begun here is not ended as it should be");
        }
        catch (YamlException failure) when (failure is not YamlTextException)
        {
            throw YamlFault.Explain(text, failure);
        }
    }

    /// <summary>Reads a value of the environment or the command line as YAML or JSON. Anything else is taken as text.</summary>
    public static ConfigNode ParseValue(string text)
    {
        // Most values are words or numbers, which need no parser.
        if (text.Length > 0 && char.IsAsciiLetterOrDigit(text[0]) && !text.AsSpan().ContainsAnyExcept(Plain)) return new ConfigNode.Scalar(text);
        try
        {
            return Parse(text);
        }
        catch (YamlException)
        {
            return new ConfigNode.Scalar(text, Quoted: true);
        }
    }

    public static string Write(ConfigNode.Map root) => WriteAny(root);

    /// <summary>Writes a value of any form, not only a map.</summary>
    public static string WriteAny(ConfigNode root)
    {
        using var writer = new StringWriter { NewLine = "\n" };
        var emitter = new Emitter(writer);
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart());
        Emit(emitter, root);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return writer.ToString();
    }

    private static void Emit(Emitter emitter, ConfigNode node)
    {
        switch (node)
        {
            case ConfigNode.Scalar scalar:
                emitter.Emit(new Scalar(
                    AnchorName.Empty, TagName.Empty, scalar.Text, scalar.Quoted && NeedsQuotes(scalar.Text) ? ScalarStyle.DoubleQuoted : ScalarStyle.Any,
                    isPlainImplicit: true, isQuotedImplicit: true));
                break;
            case ConfigNode.List list:
                emitter.Emit(new SequenceStart(AnchorName.Empty, TagName.Empty, true, list.Items.IsEmpty ? SequenceStyle.Flow : SequenceStyle.Block));
                foreach (var item in list.Items) Emit(emitter, item);
                emitter.Emit(new SequenceEnd());
                break;
            case ConfigNode.Map map:
                emitter.Emit(new MappingStart(AnchorName.Empty, TagName.Empty, true, map.Entries.IsEmpty ? MappingStyle.Flow : MappingStyle.Block));
                foreach (var (key, value) in map.Entries)
                {
                    Emit(emitter, new ConfigNode.Scalar(key, Quoted: true));
                    Emit(emitter, value);
                }
                emitter.Emit(new MappingEnd());
                break;
        }
    }

    /// <summary>Whether a reader would take the text for a number, a bool or null if it had no quotes, or would change its ends of lines.</summary>
    private static bool NeedsQuotes(string text) => ScalarTypes.Guess(text) is not string || ChangedByOthers().IsMatch(text);

    [GeneratedRegex(@"[\r\u0085\u2028\u2029]|^(0x[0-9a-fA-F]+|0o[0-7]+|[-+]?(\.(inf|Inf|INF)|[0-9]+\.)|\.(nan|NaN|NAN))$")]
    private static partial Regex ChangedByOthers();
}
