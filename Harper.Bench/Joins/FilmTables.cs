namespace Harper.Bench.Joins;

/// <summary>
/// Makes nine tables of films, people and credits. Few people, films, companies and keywords have most of the rows, and many values are missing.
/// At scale 1 there are 200,000 credits.
/// </summary>
internal sealed class FilmTables(double scale)
{
    private static readonly string[] Kinds = ["movie", "series", "episode", "short", "documentary", "game", "concert"];
    private static readonly string[] Roles = ["actor", "actress", "director", "writer", "producer", "composer", "editor", "designer", "camera", "guest"];
    private static readonly string[] Countries = ["us", "gb", "fr", "de", "in", "jp", "it", "es", "ca", "se", "kr", "br", "mx", "pl", "no", "nz"];
    private static readonly string[] Given = ["Ada", "Ben", "Cleo", "Dan", "Eva", "Finn", "Gus", "Hana", "Ivo", "June", "Kai", "Lena", "Max", "Nora"];
    private static readonly string[] Families = ["Anderson", "Berg", "Carlson", "Diaz", "Eriksson", "Fox", "Gray", "Hudson", "Ito", "Jackson", "Khan"];
    private static readonly string[] Firms = ["Warden", "Union", "Paragon", "Lantern", "Meteor", "Orbit", "Summit", "Tandem", "Vista", "Zenith", "Kite"];
    private static readonly string[] Words = ("night river last secret summer war love city dark return house king road star winter dream island fire "
        + "shadow game heart storm garden ghost train letter mountain silver wild song").Split(' ');

    private readonly int _films = Scaled(25_000, scale), _people = Scaled(40_000, scale), _companies = Scaled(2_000, scale), _keywords = Scaled(5_000, scale);

    public TradeTable[] All =>
    [
        new("kind", "id:Int name", Made(Kinds.Length, 1, (key, _) => [key, Kinds[key - 1]])),
        new("job", "id:Int name", Made(Roles.Length, 2, (key, _) => [key, Roles[key - 1]])),
        new("company", "id:Int name country", Made(_companies, 3, (key, dice) =>
            [key, $"{Firms[key % Firms.Length]} Pictures {key}", Maybe(dice, 0.9, Countries[Skewed(dice, Countries.Length) - 1])])),
        new("keyword", "id:Int word:String!", Made(_keywords, 4, (key, _) => [key, $"{Words[key % Words.Length]}-{key}"])),
        new("person", "id:Int name gender born:Int country", Made(_people, 5, (key, dice) =>
        [
            key, $"{Given[dice.Next(Given.Length)]} {Families[key % Families.Length]} {key}", Maybe(dice, 0.8, dice.Next(2) == 0 ? "f" : "m"),
            Maybe(dice, 0.6, dice.Next(1920, 2005)), Maybe(dice, 0.7, Countries[Skewed(dice, Countries.Length) - 1]),
        ])) { IsLarge = true },
        new("film", "id:Int title kind_id:Int! year:Int! rating:Float votes:Int minutes:Int sequel_of:Int!", Made(_films, 6, (key, dice) =>
        [
            key, $"{string.Join(' ', dice.GetItems(Words, dice.Next(1, 4)))} {key}", Skewed(dice, Kinds.Length),
            Maybe(dice, 0.97, 2025 - (int)(75 * Math.Pow(dice.NextDouble(), 1.6))), Maybe(dice, 0.85, (dice.Next(10, 51) + dice.Next(51)) / 10d),
            Skewed(dice, 100_000), Maybe(dice, 0.9, dice.Next(5, 200)), Maybe(dice, 0.08, dice.Next(_films) + 1),
        ])) { IsLarge = true },
        new("made", "id:Int film_id:Int! company_id:Int! note", Made(Scaled(40_000, scale), 7, (key, dice) =>
            [key, dice.Next(_films) + 1, Skewed(dice, _companies), Maybe(dice, 0.4, dice.Next(3) == 0 ? "production" : "distribution")])),
        new("tag", "id:Int film_id:Int! keyword_id:Int!", Made(Scaled(80_000, scale), 8, (key, dice) => [key, AnyFilm(dice), Skewed(dice, _keywords)]))
        { IsLarge = true },
        new("credit", "id:Int film_id:Int! person_id:Int! job_id:Int billing:Int part fee:Int", Made(Scaled(200_000, scale), 9, (key, dice) =>
        [
            key, AnyFilm(dice), Skewed(dice, _people), Skewed(dice, Roles.Length), Maybe(dice, 0.7, Skewed(dice, 40)),
            Maybe(dice, 0.5, $"the {Words[dice.Next(Words.Length)]}"), Maybe(dice, 0.6, 100 * Skewed(dice, 5000)),
        ])) { IsLarge = true },
    ];

    /// <summary>From 1 to <paramref name="most"/>. A tenth of the numbers get a third of the draws.</summary>
    public static int Skewed(Random dice, int most) => (int)(most * Math.Pow(dice.NextDouble(), 2)) + 1;

    public static int Scaled(int rows, double scale) => Math.Max(20, (int)(rows * scale));

    public static object? Maybe(Random dice, double chance, object value) => dice.NextDouble() < chance ? value : null;

    public static IEnumerable<object?[]> Made(int count, int seed, Func<int, Random, object?[]> row)
    {
        var dice = new Random(seed);
        for (var key = 1; key <= count; key++) yield return row(key, dice);
    }

    /// <summary>The films with many rows lie all over the keys.</summary>
    private int AnyFilm(Random dice) => (int)(Skewed(dice, _films) * 7919L % _films) + 1;
}
