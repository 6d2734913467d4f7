using Cronos;

namespace Harper.Host.Configuration;

/// <summary>A cron expression in UTC, read as crontab(5) reads it, with an optional field of seconds in front.</summary>
internal sealed class CronSchedule
{
    private readonly CronExpression[] _either;

    /// <exception cref="FormatException">The text is no cron expression.</exception>
    public CronSchedule(string text)
    {
        var fields = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var format = fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard;
        // Where both the day of the month and the day of the week are given, either is enough. The library wants both.
        string[] texts = fields is [.. var time, [not ('*' or '?'), ..] day, var month, [not ('*' or '?'), ..] weekday] && fields.Length >= 5
            ? [string.Join(' ', [.. time, day, month, "*"]), string.Join(' ', [.. time, "*", month, weekday])]
            : [text];
        _either = Array.ConvertAll(texts, one => CronExpression.Parse(one, format));
    }

    /// <exception cref="FormatException">The expression names a day that no year has.</exception>
    public DateTime Next(DateTime after) => _either.Min(cron => cron.GetNextOccurrence(after)) ?? throw new FormatException("That day never comes");
}
