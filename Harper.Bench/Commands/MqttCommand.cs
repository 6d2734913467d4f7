using System.CommandLine;
using Harper.Bench.Mqtt;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Prints what MQTT costs here, in Mosquitto and in the original.</summary>
internal static class MqttCommand
{
    private const int Publishes = 100_000;

    private static readonly Option<bool> WithoutOriginal = new("--without-original") { Description = "Measure only Harper for .NET and Mosquitto" };

    public static Command Create() => new("mqtt", "The CPU of a publish and a delivery, and the memory of idle clients, against Mosquitto") { WithoutOriginal };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var (folder, count) = (Path.Combine(settings.Folder, "mqtt"), settings.Scaled(Publishes, 200));
        try
        {
            MqttFigures?[] all =
            [
                MqttRun.Of(settings.Build(Console.WriteLine), folder, count),
                MqttRun.OfMosquitto(folder, count) ?? throw new BenchFailure("Mosquitto is missing: install the package mosquitto"),

                // The original takes many times as long for each.
                !parse.GetValue(WithoutOriginal) && OriginalInstall.Find() is { } original ? MqttRun.Of(original, folder, Math.Max(200, count / 25)) : null,
            ];
            var (title, rule) = all[^1] is null ? ("", "") : (" Harper |", "---|");
            Console.WriteLine($"| CPU time or memory | Harper for .NET | Mosquitto |{title}\n|---|---|---|{rule}");
            Print("a message to one subscriber", "µs", figures => figures.Message);
            Print("a retained publish to one subscriber", "µs", figures => figures.Retained);
            Print($"a delivery, with {MqttRun.Subscribers} subscribers", "µs", figures => figures.Delivery);
            Print($"{MqttRun.IdleClients:n0} idle clients with a subscription each", "MB", figures => figures.Idle);
            return 0;

            void Print(string row, string unit, Func<MqttFigures, double> figure) =>
                Console.WriteLine($"| {row} | {string.Join(" | ", all.OfType<MqttFigures>().Select(each => $"{figure(each):0.#} {unit}"))} |");
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }
}
