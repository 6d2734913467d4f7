using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Steps;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Model;

/// <summary>The histories of the model, with clients of MQTT that publish and listen between their steps.</summary>
public sealed class DeviceModelSpecs(Searcher searcher) : IClassFixture<Searcher>
{
    [Fact]
    public async Task Devices_should_keep_the_laws_in_any_history()
    {
        for (var seed = 0; seed < LongRun.Scale(3, 2000); seed++)
        {
            using var device = new Device(Shop.Item);
            var dice = new Dice(seed);
            List<Step> steps = [new DeviceSubscribes(dice.Node(), device)];
            foreach (var step in Feature.History(seed, "crossing writes"))
            {
                steps.Add(step);
                if (dice.OneIn(3)) steps.Add(DevicePublishes.Draw(dice, device));
                if (dice.OneIn(8)) steps.Add(new DeviceMoves(dice.Node(), device));
            }
            if (await searcher.SearchAsync([.. steps, new Heal(), new DeviceHears(device)]) is { } story) Assert.Fail($"Seed {seed}:\n{story}");
        }
    }
}
