using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Akka.Configuration;
using Harper.Core.Configuration;
using Harper.Host.Configuration;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Documents;

/// <summary>
/// Writes the numbers in a cell of a table from the code. A comment at the end of the cell names their sources in order: a constant as <c>Type.Field</c>, a
/// configuration key, a path in harper.hocon, or <c>_</c> for a number that stays. Each keeps the unit that follows it.
/// </summary>
internal static partial class LimitFigures
{
    private static readonly Config Hocon = ConfigurationFactory.ParseString(File.ReadAllText(Path.Combine(Repository.Root, "harper.hocon")));

    private static readonly ILookup<string, Type> Types = ServerAssemblies().SelectMany(assembly => assembly.GetTypes()).ToLookup(type => type.Name);

    public static string Refresh(string page) => Cell().Replace(page, cell =>
    {
        var sources = new Queue<string>(cell.Groups["sources"].Value.Split(' '));
        var text = Number().Replace(cell.Value, number => sources.TryDequeue(out var source) && source != "_"
            ? (ValueOf(source) / SizeOf(number.Groups["unit"].Value)).ToString("#,0.###", CultureInfo.InvariantCulture)
            : number.Value);
        Assert.True(sources.Count == 0, $"'{cell.Value}' has no number for {string.Join(' ', sources)}");
        return text;
    });

    /// <summary>Sizes are in bytes, and times in milliseconds.</summary>
    private static double ValueOf(string source)
    {
        if (char.IsUpper(source[0])) return ConstantOf(source);
        var number = Number().Match(ConfigCatalogue.Keys.FirstOrDefault(key => key.Path == source)?.Default ?? Hocon.GetString(source, ""));
        Assert.True(number.Success, $"Neither the configuration nor harper.hocon has a number for {source}");
        return double.Parse(number.Value, CultureInfo.InvariantCulture) * SizeOf(number.Groups["unit"].Value);
    }

    private static double ConstantOf(string source)
    {
        var names = source.Split('.');
        var fields = Types[names[0]].Select(type => type.GetField(names[1], BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
            .OfType<FieldInfo>().ToList();
        Assert.True(fields.Count == 1, $"The code has {fields.Count} constants named {source}");
        var value = fields[0].GetValue(null);
        return value is TimeSpan time ? time.TotalMilliseconds : Convert.ToDouble(value, CultureInfo.InvariantCulture);
    }

    private static double SizeOf(string unit) => unit switch
    {
        "KiB" or "K" => 1 << 10,
        "MiB" or "M" => 1 << 20,
        "GiB" or "G" => 1 << 30,
        "kB" or "s" or "seconds" => 1e3,
        "MB" or "million" => 1e6,
        "GB" => 1e9,
        "m" or "minute" or "minutes" => 60e3,
        "h" or "hour" or "hours" => 3600e3,
        "d" or "day" or "days" => 86_400e3,
        _ => 1,
    };

    private static IEnumerable<Assembly> ServerAssemblies()
    {
        var host = typeof(ConfigDocument).Assembly;
        return host.GetReferencedAssemblies().Where(name => name.FullName.StartsWith("Harper.", StringComparison.Ordinal)).Select(Assembly.Load).Append(host);
    }

    [GeneratedRegex(@"\|[^|\n<]+(?=<!-- (?<sources>[\w. -]+?) --> \|)")]
    private static partial Regex Cell();

    [GeneratedRegex(@"\b\d+(?:[,.]\d+)*(?= ?(?<unit>[A-Za-z]*))")]
    private static partial Regex Number();
}
