using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Harper.Actors.Operations.Logs;
using Harper.Host.Components.Parts;
using Harper.Host.Configuration;

namespace Harper.Host.CommandLine;

/// <summary><c>harper logs</c>: the last entries of a node's log. Without a target it reads the file, so that it also tells why a node does not run.</summary>
internal static class LogsCommand
{
    private const int MostAtOnce = 100_000;

    public delegate Task<List<LogLine>> Reader(ReadLogArguments wanted);

    public static Command Create()
    {
        var lines = new Option<int>("--lines", "-n") { Description = "The number of entries to show", DefaultValueFactory = _ => 50 };
        var follow = new Option<bool>("--follow", "-f") { Description = "Print new entries until Ctrl-C" };
        var level = new Option<string?>("--level") { Description = "Only this level" };
        level.AcceptOnlyFromAmong("notify", "fatal", "error", "warn", "info", "debug", "trace");
        var filter = new Option<string?>("--filter") { Description = "Only messages with this text" };
        var command = new Command("logs", "Show the last entries of a node's log.") { lines, follow, level, filter };
        command.SetAction((parsed, cancellation) => CommandFailure.GuardAsync(
            async () =>
            {
                if (parsed.GetValue(lines) is < 1 or > MostAtOnce) throw new CommandFailure($"--lines must be from 1 to {MostAtOnce}");
                var wanted = new ReadLogArguments(parsed.GetValue(level), null, null, parsed.GetValue(filter), 0, parsed.GetValue(lines), Descending: true);
                var target = CommandTarget.Of(null, Environment.GetEnvironmentVariable);
                using var node = target.Url is null ? null : NodeClient.Connect(target);
                var read = node is null ? FromFile(PathOfLog()) : FromNode(node, cancellation);
                var last = await ShowAsync(read, wanted, parsed.WantsJson(), Console.Out).ConfigureAwait(false);
                if (parsed.GetValue(follow))
                    await FollowAsync(read, wanted, last, parsed.WantsJson(), Console.Out, Console.Error, cancellation).ConfigureAwait(false);
                return 0;
            },
            Console.Error));
        return command;
    }

    public static Reader FromFile(string path) => wanted => Task.FromResult(ReadFile(path, wanted));

    public static Reader FromNode(NodeClient node, CancellationToken cancellation) => wanted => AskAsync(node, wanted, cancellation);

    /// <returns>The last entry; null: there is none.</returns>
    public static async Task<LogLine?> ShowAsync(Reader read, ReadLogArguments wanted, bool json, TextWriter output)
    {
        var newestFirst = await read(wanted).ConfigureAwait(false);
        Write(Enumerable.Reverse(newestFirst), json, output);
        return newestFirst.FirstOrDefault();
    }

    /// <summary>Shows what follows an entry until it is cancelled, and outlasts a restart of the node.</summary>
    public static async Task FollowAsync(
        Reader read, ReadLogArguments wanted, LogLine? shown, bool json, TextWriter output, TextWriter errors, CancellationToken cancellation)
    {
        // Entries may share their time, so those of the last time are counted.
        var (last, seen) = (shown?.Time, shown is null ? 0 : (int?)null);
        for (var isAway = false; ; await Task.Delay(LiveView.Interval, cancellation).ConfigureAwait(false))
        {
            try
            {
                var entries = await read(wanted with { From = last, Limit = MostAtOnce, Descending = false }).ConfigureAwait(false);
                seen ??= entries.FindLastIndex(entry => IsSame(entry, shown!)) + 1;
                Write(entries.SkipWhile((entry, index) => index < seen && entry.Time == last), json, output);
                if (entries.Count > 0) (last, seen) = (entries[^1].Time, entries.Count(entry => entry.Time == entries[^1].Time));
                isAway = false;
            }
            catch (CommandFailure failure) when (failure.Status is null or >= 500)
            {
                if (!isAway) await errors.WriteLineAsync($"harper: {Terminal.Printable(failure.Message)} Trying again.", CancellationToken.None)
                    .ConfigureAwait(false);
                isAway = true;
            }
        }
    }

    private static bool IsSame(LogLine one, LogLine other) => one.Time == other.Time && one.Message == other.Message;

    private static string PathOfLog()
    {
        var report = HarperConfigLoader.OfThisProcess([]).Load();
        var config = report.Config ?? throw new CommandFailure($"{report.ErrorMessage}; fix it (harper config check), or give --target");
        return File.Exists(config.Logging.Path)
            ? config.Logging.Path
            : throw new CommandFailure($"there is no log at {config.Logging.Path}; give --ROOTPATH or --target, or see logging.file");
    }

    private static List<LogLine> ReadFile(string path, ReadLogArguments wanted)
    {
        try
        {
            using var log = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            return [.. wanted.Choose(LogLine.Read(log))];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw CommandFailure.OfFile(path, failure);
        }
    }

    private static async Task<List<LogLine>> AskAsync(NodeClient node, ReadLogArguments wanted, CancellationToken cancellation)
    {
        var call = new Dictionary<string, object?>
        {
            ["operation"] = "read_log",
            ["replicated"] = false,
            ["level"] = wanted.Level,
            ["filter"] = wanted.Filter,
            ["from"] = wanted.From is { } from ? TextOf(from) : null,
            ["limit"] = wanted.Limit,
            ["order"] = wanted.Descending ? "desc" : "asc",
        };
        var answer = await node.RunAsync(call.Where(field => field.Value is not null).ToDictionary(), cancellation).ConfigureAwait(false);
        return [.. answer.EnumerateArray().Select(EntryOf)];
    }

    private static LogLine EntryOf(JsonElement entry) => new(
        DateTimeOffset.TryParse(entry.Member("timestamp").Text(), CultureInfo.InvariantCulture, out var time) ? time : default,
        entry.Member("thread").Text() ?? "", entry.Member("level").Text() ?? "", entry.Member("tags").Texts(), entry.Member("message").Text() ?? "");

    private static void Write(IEnumerable<LogLine> entries, bool json, TextWriter output)
    {
        foreach (var entry in entries)
        {
            var text = $"{TextOf(entry.Time)} {entry.Level,-6} {string.Concat(entry.Tags.Select(tag => $"[{tag}] "))}{entry.Message}";
            output.WriteLine(json
                ? Terminal.JsonLine(new { timestamp = TextOf(entry.Time), level = entry.Level, tags = entry.Tags, message = entry.Message })
                : string.Join("\n    ", text.Split('\n').Select(Terminal.Printable)));
        }
    }

    private static string TextOf(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
