namespace Harper.Core.Operations;

/// <summary>Limits one minute's audit lines for events that have changed nothing, since any user can cause those.</summary>
internal sealed class AuditBudget
{
    public const int MaxBytesPerUser = 64 << 10, MaxBytes = 512 << 10;

    private readonly Dictionary<string, int> _spent = [];
    private int _total;

    public bool TrySpend(string user, int bytes)
    {
        var spent = _spent.GetValueOrDefault(user);
        if (spent >= MaxBytesPerUser || _total >= MaxBytes) return false;
        _spent[user] = spent + bytes;
        _total += bytes;
        return true;
    }
}
