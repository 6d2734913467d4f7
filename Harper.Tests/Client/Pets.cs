using System.Linq.Expressions;
using System.Text.Json.Serialization;
using Harper.Client;

namespace Harper.Tests.Client;

internal sealed record Visit(string Reason, int Cost, DateTimeOffset At, string[] Drugs);

internal sealed record Pet(string Id, [Indexed] string? Name, [Indexed] int Age, double? Weight, decimal Price, long Chip, bool? IsTame, DateTimeOffset Born)
{
    [JsonPropertyName("it's [odd] \\' ?")]
    public string Note { get; init; } = "";

    public Size Size { get; init; }

    [JsonConverter(typeof(JsonStringEnumConverter))]
    public Size Collar { get; init; }

    public DateOnly Due { get; init; }

    public Owner Owner { get; init; } = new("");

    public string[] Tags { get; init; } = [];

    public List<Visit> Visits { get; init; } = [];

    public Dictionary<string, int> Marks { get; init; } = [];

    [JsonIgnore]
    public string Label => $"{Name} of {Owner.City}";
}

#pragma warning disable CA1304, CA1866, CA1309, CA1310, CA1311, CA1862, CA2251, CA1829, CA1860 // Programs write these forms, so the client must read them.

/// <summary>Pets, and predicates for them, drawn by one seed.</summary>
internal sealed class Pets(Random random)
{
    private static readonly string[] Texts =
        ["Rex", "rex", "REXY", "Re%", "R_x", "", " fly ", "4", "Ärger", "ärger", "o'k\\", "\\' OR 1=1 --", "$.a", "2020-01-01"];
    private static readonly string[] Words = ["big", "Bigger", "old", "$.a", "length"];

    private string Text => Pick(Texts);

    private string Word => Pick(Words);

    private DateTimeOffset Time => new DateTimeOffset(2019, 12, 30, 0, 0, 0, TimeSpan.Zero).AddHours(13 * random.Next(8)).AddMilliseconds(500 * random.Next(2));

    private DateTimeOffset LocalTime => Time.ToOffset(TimeSpan.FromHours(random.Next(-11, 12)));

    public T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    public Pet Next(int number) => new(
        $"{number:000}", random.Next(8) == 0 ? null : Text, random.Next(-2, 10), random.Next(4) == 0 ? null : random.Next(9) / 2.0,
        random.Next(-300, 900) / 10m,
        Pick(0, 7, (1L << 53) + 1, -(1L << 53) - 3) + random.Next(3), Pick<bool?>(null, true, false), Time)
    {
        Note = Text,
        Size = (Size)random.Next(3),
        Collar = (Size)random.Next(3),
        Due = DateOnly.FromDateTime(Time.Date),
        Owner = new Owner(Pick("Ulm", "ulm", "Rom")),
        Tags = random.GetItems(Words, random.Next(4)),
        Visits = [.. Enumerable.Range(0, random.Next(4)).Select(_ => new Visit(Word, random.Next(6), LocalTime, random.GetItems(Words, random.Next(3))))],
        Marks = random.GetItems(Words, random.Next(3)).Distinct().ToDictionary(word => word, _ => random.Next(6)),
    };

    public Expression<Func<Pet, bool>> Predicate(int depth = 2)
    {
        if (depth == 0 || random.Next(3) == 0) return Comparison();
        var pet = Expression.Parameter(typeof(Pet), "pet");
        var (one, other) = (Expression.Invoke(Predicate(depth - 1), pet), Expression.Invoke(Predicate(depth - 1), pet));
        return Expression.Lambda<Func<Pet, bool>>(Pick<Expression>(Expression.Not(one), Expression.AndAlso(one, other), Expression.OrElse(one, other)), pet);
    }

    public Expression<Func<Pet, bool>> Comparison() => Pick(Comparisons());

    public Expression<Func<Pet, bool>>[] Comparisons()
    {
        var (text, word, number, time, size, price) = (Text, Word, random.Next(6), LocalTime, (Size)random.Next(3), random.Next(900) / 10m);
        var (maybe, day, chip) = (Pick(text, text, null), DateOnly.FromDateTime(Time.Date), (1L << 53) + 1 + number);
        var names = new[] { text, Text, maybe };
        var folded = new HashSet<string>([text, word], StringComparer.OrdinalIgnoreCase);
        List<Size> sizes = [size];
        const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;
        return
        [
            pet => pet.Name == maybe, pet => pet.Note != text, pet => pet.Name == pet.Note, pet => number < pet.Age, pet => pet.Weight >= number,
            pet => pet.Weight.HasValue, pet => pet.IsTame == true, pet => pet.IsTame != false, pet => pet.IsTame ?? pet.Age > number, pet => pet.Size > size,
            pet => pet.Collar == size, pet => sizes.Contains(pet.Collar), pet => pet.Born < time, pet => pet.Born == time, pet => pet.Due >= day,
            pet => pet.Chip == chip, pet => pet.Chip + 1 > chip, pet => pet.Price <= price, pet => names.Contains(pet.Name), pet => pet.Owner.City == "Ulm",
            pet => pet.Age > pet.Weight, pet => pet.Age / 2 == number, pet => pet.Age % 3 == -1, pet => -pet.Age * 2 + 9 < number,
            pet => pet.Price * 3 % 0.3m == 0, pet => (int)pet.Size < number / 2.0,
            pet => (int)(pet.Weight ?? 0) == number, pet => pet.Weight.GetValueOrDefault() < 1, pet => Math.Abs(pet.Age - 4) <= Math.Min(number, pet.Age),
            pet => (pet.Age > number ? pet.Note : pet.Name) == text, pet => Math.Ceiling(pet.Price) > Math.Floor(price), pet => (int)pet.Size + 1 == number,
            pet => pet.Born.Year == 2020, pet => pet.Born.DayOfWeek == DayOfWeek.Tuesday, pet => pet.Born.Date == time.UtcDateTime.Date,
            pet => pet.Born.Hour > 4 * number, pet => pet.Due.Month == 12, pet => pet.Born.DayOfYear < number, pet => pet.Note.Length == number,
            pet => string.IsNullOrEmpty(pet.Name), pet => string.IsNullOrWhiteSpace(pet.Name), pet => pet.Note.Trim() == "fly", pet => pet.Note.Equals(text),
            pet => string.Equals(pet.Name, maybe, AnyCase), pet => pet.Note.ToLower() == text.ToLower(), pet => pet.Name + pet.Note == text + text,
            pet => pet.Name != null && pet.Name.StartsWith(text, AnyCase), pet => pet.Name != null && pet.Name.StartsWith(text), pet => pet.Note.EndsWith(text),
            pet => pet.Note.EndsWith("X", AnyCase), pet => pet.Note.Contains('e'), pet => pet.Note.Contains(text, AnyCase), pet => pet.Note.IndexOf('e') == 1,
            pet => pet.Id.Substring(1, 1) == "2", pet => pet.Note.Replace("e", "") == "Rx", pet => folded.Contains(pet.Note),
            pet => string.Compare(pet.Name, maybe, StringComparison.Ordinal) > 0, pet => string.CompareOrdinal(maybe, pet.Name) >= 0,
            pet => pet.Note.CompareTo(text) < 0, pet => 0 >= string.Compare(pet.Name, pet.Note, AnyCase), pet => names.Any(name => name == pet.Note),
            pet => pet.Tags.Contains(word), pet => pet.Tags.Contains(word, StringComparer.OrdinalIgnoreCase), pet => pet.Tags.Any(), pet => pet.Tags.Length > 1,
            pet => pet.Tags.Any(tag => tag == word || tag.StartsWith("Big")), pet => pet.Tags.Any(tag => tag != word),
            pet => pet.Tags.All(tag => tag.Length == 3),
            pet => pet.Tags.Length > 0 && pet.Tags[0] == word, pet => pet.Tags.Distinct().Count() < pet.Tags.Count(), pet => pet.Tags.Contains(pet.Note),
            pet => pet.Visits.Any(visit => visit.Cost > number), pet => pet.Visits.Any(visit => visit.Reason == word && visit.Cost >= number),
            pet => pet.Visits.Any(visit => visit.At > time), pet => pet.Visits.Exists(visit => visit.Cost > pet.Age), pet => pet.Visits.Count == number,
            pet => pet.Visits.Sum(visit => visit.Cost) > number, pet => pet.Visits.Count(visit => visit.Drugs.Contains(word)) == 1,
            pet => pet.Visits.Any(visit => visit.Drugs.Any(drug => drug == visit.Reason)), pet => pet.Visits.Max(visit => (int?)visit.Cost) < number,
            pet => pet.Visits.Select(visit => visit.Reason).Contains(word), pet => pet.Marks.ContainsKey(word) && pet.Marks[word] >= number,
        ];
    }
}
