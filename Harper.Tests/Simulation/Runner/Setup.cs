using System.Globalization;
using Harper.Core.Residency;

namespace Harper.Tests.Simulation;

/// <summary>Determines a history. Its text, such as <c>7:Eventual,Crashes</c>, replays it.</summary>
internal sealed record Setup(int Seed, Feature Features)
{
    public int CoreNodes => HasFiveVoters ? 5
        : Has(Combinations.Sharding | Feature.NodeLoss | Feature.Drain | Feature.OldRelease) ? Pick("cores", 3, 3, 4)
        : Has(Combinations.HarperNodes) ? Pick("cores", 1, 2)
        : Has(Combinations.Attached | Feature.Join) ? Pick("cores", 2, 3)
        : Pick("cores", 2, 3, 3, 3, 4, 5);

    /// <summary>The first core nodes vote.</summary>
    public int Voters => HasFiveVoters ? 5 : Has(Combinations.Raft) ? Math.Min(CoreNodes, Pick("voters", 1, 3, 3, 3, 5)) : 0;

    public int Length => Pick("length", 100, 200, 300);

    /// <summary>The most events of each link between two steps.</summary>
    public int Pace => Pick("pace", 2, 6, 16);

    /// <summary>With three voters, any follower completes a majority, so a wrong count would not show.</summary>
    private bool HasFiveVoters =>
        Has(Feature.RaftLogs) && !Has(Combinations.Sharding | Combinations.Attached) && Pick("five voters", true, false, false, false);

    /// <summary>Every eighth seed mixes many features evenly. The others concentrate on a few.</summary>
    public static Setup Of(int seed)
    {
        var random = new Setup(seed, Feature.None).RandomFor("features");
        var features = seed % 8 == 0 ? Combinations.Draw(random) : Swarming.DrawFeatures(random);

        // These are drawn last, so that older seeds keep their other features.
        if (random.Next(3) == 0) features = Combinations.Add(features, Feature.LocalQuorum);
        var application = random.GetItems([Feature.None, Feature.Orders, Feature.Migrations], 1)[0];
        return new(seed, Combinations.Add(features, application));
    }

    public static Setup Parse(string text)
    {
        var parts = text.Split(':');
        var seed = int.Parse(parts[0], CultureInfo.InvariantCulture);
        return parts is [_, var features] ? new Setup(seed, Enum.Parse<Feature>(features)) : Of(seed);
    }

    public bool Has(Feature anyOf) => (Features & anyOf) != 0;

    /// <summary>Each choice has its own hash, so that a new or removed one changes no other.</summary>
    public T Pick<T>(string choice, params ReadOnlySpan<T> values) => values[HashOf(choice) % values.Length];

    /// <summary>The first value is the usual one, which only <see cref="Feature.Swarm"/> departs from.</summary>
    public T Vary<T>(string choice, params ReadOnlySpan<T> values) => Has(Feature.Swarm) ? Pick(choice, values) : values[0];

    public Random RandomFor(string choice) => new(HashOf(choice));

    public override string ToString() => $"{Seed}:{Features}".Replace(" ", "", StringComparison.Ordinal);

    private int HashOf(string choice) => (int)(StableHash.Mix(StableHash.Of(choice) + StableHash.Mix((ulong)Seed)) >> 33);
}
