using System.Globalization;
using Harper.Core.Operations;
using NodaTime;

namespace Harper.Core.Sql.Postgres;

/// <summary>The part of a session that goes to replicas with a statement. A function that reads more must be <see cref="PgFunction.IsLocal"/>.</summary>
internal static class PushedSettings
{
    private const string TransactionStart = "began", ZoneRules = "tzdb";

    private static readonly string[] Names = ["TimeZone", "DateStyle", "IntervalStyle", "extra_float_digits", "bytea_output"];

    /// <summary>Each version of NodaTime has its own time zone rules. Asking the rules for their version would load them.</summary>
    private static readonly string ZoneRulesVersion = typeof(DateTimeZone).Assembly.GetName().Version!.ToString();

    public static Dictionary<string, string> Export(PgContext context)
    {
        var settings = Names.ToDictionary(name => name, name => context.Settings[name]);
        settings[TransactionStart] = context.Began.ToString("O", CultureInfo.InvariantCulture);
        settings[ZoneRules] = ZoneRulesVersion;
        return settings;
    }

    /// <inheritdoc cref="ITypedDialect.ImportSession"/>
    public static PgContext? Import(Dictionary<string, string> pushed, PgSettings settings, ISqlHost host)
    {
        if (!DateTimeOffset.TryParse(pushed.GetValueOrDefault(TransactionStart), CultureInfo.InvariantCulture, out var began)) return null;
        if (pushed.GetValueOrDefault(ZoneRules) != ZoneRulesVersion) settings = settings with { FindZone = _ => null };
        try
        {
            foreach (var (name, value) in pushed)
                if (name is not (TransactionStart or ZoneRules) && settings[name] != value) settings = settings.With(name, value);
            return new PgContext(host, settings, began);
        }
        catch (OperationError)
        {
            return null;
        }
    }
}
