using System.Text.RegularExpressions;
using Lucene.Net.Tartarus.Snowball;
using Lucene.Net.Tartarus.Snowball.Ext;

namespace Harper.Core.TextSearch;

/// <summary>
/// The stop words and the Snowball stemmer of one language. Only this class uses Lucene.NET, so the library loads with the first word.
/// The library has an earlier Snowball than PostgreSQL 15, and this class makes up for the differences (ADR 58). Safe for any thread.
/// </summary>
internal sealed partial class Stemmer(string language)
{
    [ThreadStatic]
    private static Dictionary<string, SnowballProgram>? _programs;

    private readonly HashSet<string> _stopWords = StopWordsOf(language);

    /// <summary>Takes a word in lower case, and returns null for a stop word.</summary>
    public string? Stem(string word) => _stopWords.Contains(word) ? null : language switch
    {
        "french" => French(word),
        "german" => German(word),
        "hungarian" => SwapAccents(Snowball(SwapAccents(word))),
        "portuguese" => Portuguese(word),
        "russian" => Snowball(word.Replace('ё', 'е')),
        _ => Snowball(word),
    };

    private static HashSet<string> StopWordsOf(string language)
    {
        var resource = $"Lucene.Net.Analysis.Common.Analysis.Snowball.{language}_stop.txt";
        using var list = new StreamReader(typeof(SnowballProgram).Assembly.GetManifestResourceStream(resource) ?? Stream.Null);
        var (added, removed) = language switch
        {
            "english" => ("s t can will just don now", "would could ought cannot"),
            "french" => ("étante étants étantes ayante ayantes ayants", "ceci cela celà cet cette ici ils les leurs quel quels quelle quelles sans soi"),
            "russian" => ("", "сказал человек жизнь говорил кажется сказать сегодня сказала"),
            "spanish" => ("vosostros vosostras sintiendo sentido sentida sentidos sentidas siente sentid", "vosotros vosotras siendo sido"),
            _ => ("", ""),
        };
        var listed = list.ReadToEnd().Split('\n').SelectMany(line => line.Split('|')[0].Split());
        return [.. listed.Concat(added.Split()).Except(removed.Split())];
    }

    /// <summary>The library expects õ and û where Hungarian has ő and ű.</summary>
    private static string SwapAccents(string word) =>
        string.Concat(word.Select(letter => letter switch { 'ő' => 'õ', 'õ' => 'ő', 'ű' => 'û', 'û' => 'ű', _ => letter }));

    [GeneratedRegex("(?<=[aeiouyâàëéêèïîôûù])[ui](?=[ëï])|y(?=[ëï])")]
    private static partial Regex SemivowelBeforeDiaeresis();

    [GeneratedRegex("ï(?!(es?|s|t|r(|as?|ai(|s|t|ent)|ent|i?ez|i?ons|ont)|ss(ai(s|t|ent)|ante?s?|es?|ent|i?ez|i?ons)|ments?)?$)")]
    private static partial Regex DiaeresisOutsideVerbEnding();

    [GeneratedRegex("ni(ss|ß)e[ns]?$")]
    private static partial Regex InflectedNis();

    [GeneratedRegex("(uç(ão|ões)|logias?)$")]
    private static partial Regex PortugueseNounSuffix();

    /// <summary>A diaeresis begins a syllable, which a consonant before the plain vowel tells the stemmer.</summary>
    private string French(string word)
    {
        if (!word.AsSpan().ContainsAny('ë', 'ï')) return Snowball(word);
        var marked = SemivowelBeforeDiaeresis().Replace(word, letter => letter.Value.ToUpperInvariant());
        marked = DiaeresisOutsideVerbEnding().Replace(marked, "Hi").Replace("ï", "Hï").Replace("ë", "He");
        return Snowball(marked).Replace("He", "ë").Replace("Hi", "ï").Replace("H", "");
    }

    /// <summary>Ergebnisse has the stem of Ergebnis.</summary>
    private string German(string word)
    {
        var stem = Snowball(word);
        return stem.EndsWith("niss", StringComparison.Ordinal) && InflectedNis().IsMatch(word) ? stem[..^1] : stem;
    }

    /// <summary>The library knows two suffixes only in their Spanish spelling, and shortens them to -u and -log.</summary>
    private string Portuguese(string word)
    {
        if (PortugueseNounSuffix().Match(word) is not { Success: true } suffix) return Snowball(word);
        var root = word[..suffix.Index];
        var (spanish, shortened) = suffix.Value[0] == 'u' ? ("ución", "u") : ("logía", "log");
        return Snowball(root + spanish) == root + shortened ? root + shortened : Snowball(word);
    }

    private string Snowball(string word)
    {
        _programs ??= [];
        if (!_programs.TryGetValue(language, out var program)) _programs[language] = program = NewProgram();
        program.SetCurrent(word);
        program.Stem();
        return program.Current is { Length: > 0 } stem ? stem : word;
    }

    private SnowballProgram NewProgram() => language switch
    {
        "armenian" => new ArmenianStemmer(),
        "basque" => new BasqueStemmer(),
        "catalan" => new CatalanStemmer(),
        "danish" => new DanishStemmer(),
        "dutch" => new DutchStemmer(),
        "english" => new EnglishStemmer(),
        "french" => new FrenchStemmer(),
        "german" => new GermanStemmer(),
        "hungarian" => new HungarianStemmer(),
        "irish" => new IrishStemmer(),
        "italian" => new ItalianStemmer(),
        "norwegian" => new NorwegianStemmer(),
        "portuguese" => new PortugueseStemmer(),
        "romanian" => new RomanianStemmer(),
        "russian" => new RussianStemmer(),
        "spanish" => new SpanishStemmer(),
        "swedish" => new SwedishStemmer(),
        _ => throw new InvalidOperationException($"No stemmer for {language}."),
    };
}
