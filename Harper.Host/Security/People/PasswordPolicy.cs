using Harper.Core.SignIn;
using Harper.Core.Transactions;

namespace Harper.Host.Security.People;

/// <summary>
/// Applies <see cref="PasswordRules"/> as configured. Common passwords are refused by default, except where people signed up
/// under a release that accepted them. That default is stored with the people, so nodes that join later share it.
/// </summary>
/// <param name="refusesCommon">Null: the default of the cluster.</param>
internal sealed class PasswordPolicy(AccessDatabase database, long minLength, bool? refusesCommon)
{
    private const string RefuseCommon = "refuseCommonPasswords";

    private static readonly Lazy<HashSet<string>> Common = new(ReadCommon);

    private bool IsNewInstallation => !database.Has(AccessDatabase.Persons);

    public static bool IsCommon(string lowercase) => Common.Value.Contains(lowercase);

    public void Require(string password, string user)
    {
        PasswordRules.RequireLength(password, minLength);
        if (refusesCommon ?? (IsNewInstallation || database.Find<Setting>(AccessDatabase.Defaults, RefuseCommon) is { Enabled: true }))
            PasswordRules.RequireUncommon(password, user, IsCommon);
    }

    /// <summary>Must run before the first person is stored.</summary>
    public async Task StoreDefaultAsync(CancellationToken cancellation)
    {
        if (!IsNewInstallation) return;
        var row = AccessDatabase.JsonOf(new Setting(RefuseCommon, Enabled: true));
        await database.WriteAsync(AccessDatabase.Defaults, (session, table) => session.Write(table, WriteMode.Put, null, row), cancellation)
            .ConfigureAwait(false);
    }

    private static HashSet<string> ReadCommon()
    {
        using var reader = new StreamReader(typeof(PasswordPolicy).Assembly.GetManifestResourceStream("common-passwords.txt")!);
        return [.. reader.ReadToEnd().Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)];
    }

    private sealed record Setting(string Id, bool Enabled);
}
