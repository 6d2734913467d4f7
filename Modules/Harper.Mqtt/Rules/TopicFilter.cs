using System.Collections.Immutable;
using System.Text;

namespace Harper.Core.Mqtt;

/// <summary>The topics that a subscription asks for.</summary>
internal sealed class TopicFilter
{
    private const string SharePrefix = "$share/";

    private TopicFilter(string text, string pattern) => (Text, Pattern, Levels) = (text, pattern, [.. pattern.Split('/')]);

    /// <summary>As the client wrote it. For a shared subscription this names the group.</summary>
    public string Text { get; }

    /// <summary>The text without the name of a share.</summary>
    public string Pattern { get; }

    public ImmutableArray<string> Levels { get; }

    /// <summary>What it counts for <see cref="MqttLimits.Levels"/>.</summary>
    public int Weight => Levels.Length + (Text.Length / 256);

    public bool IsShared => Text.Length != Pattern.Length;

    public bool IsExact => IsTopic(Pattern);

    /// <exception cref="MqttFault">The text is no filter, or beyond the limits.</exception>
    public static TopicFilter Parse(string text)
    {
        if (Encoding.UTF8.GetByteCount(text) > MqttLimits.TopicBytes) throw Invalid($"A filter has at most {MqttLimits.TopicBytes} bytes");
        var pattern = text;
        if (text.StartsWith(SharePrefix, StringComparison.Ordinal))
            pattern = text.Split('/', 3) is [_, var name, var rest] && IsTopic(name) ? rest : throw Invalid("A shared subscription is $share/NAME/FILTER");
        var filter = new TopicFilter(text, pattern);
        if (pattern.Length == 0 || filter.Levels.Length > MqttLimits.FilterLevels) throw Invalid($"A filter has 1 to {MqttLimits.FilterLevels} levels");
        foreach (var (index, level) in filter.Levels.Index())
        {
            if (level is not ("" or "+") && !IsTopic(level) && !(level == "#" && index == filter.Levels.Length - 1))
                throw Invalid("A wildcard takes a whole level, and # only the last");
        }
        return filter;

        static MqttFault Invalid(string message) => new(MqttReason.FilterInvalid, message);
    }

    public static bool IsTopic(ReadOnlySpan<char> text) => !text.IsEmpty && !text.ContainsAny('+', '#') && MqttText.IsAllowed(text);

    /// <summary>What all keys begin with whose topics below a path match; null: no topic below the path matches.</summary>
    public string? KeyPrefixBelow(string path)
    {
        string[] parts = path.Length == 0 ? [] : path.Split('/');
        if (path.StartsWith('$') && Levels[0] is "+" or "#") return null;
        for (var index = 0; index < parts.Length; index++)
        {
            if (index == Levels.Length || (Levels[index] is not ("+" or "#") && Levels[index] != parts[index])) return null;
            if (Levels[index] == "#") return "";
        }
        return Levels.Length == parts.Length ? null : string.Join('/', Levels.Skip(parts.Length).TakeWhile(level => level is not ("+" or "#")));
    }

    public bool Matches(ReadOnlySpan<char> topic)
    {
        if (topic.StartsWith('$') && Levels[0] is "+" or "#") return false;
        var index = 0;
        foreach (var range in topic.Split('/'))
        {
            if (index == Levels.Length) return false;
            var level = Levels[index++];
            if (level == "#") return true;
            if (level != "+" && !topic[range].SequenceEqual(level)) return false;
        }
        return index == Levels.Length || Levels[index] == "#";
    }
}
