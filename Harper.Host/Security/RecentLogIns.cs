using System.Runtime.CompilerServices;
using Harper.Actors.Operations;

namespace Harper.Host.Security;

/// <summary>A caller whose credentials were checked a moment ago.</summary>
/// <param name="isUnchanged">Whether all that the check relied on is still so.</param>
internal sealed class RecentLogIn(Caller caller, long until, Func<bool> isUnchanged)
{
    /// <summary>So short that <see cref="PasswordVerifier"/> still sees that the password is in use.</summary>
    public static readonly TimeSpan LongestLife = TimeSpan.FromSeconds(1);

    public Caller Caller => caller;

    public bool Holds => Environment.TickCount64 < until && isUnchanged();
}

/// <summary>
/// Knows the caller of a connection that repeats its password or token. The server hands out the same string object while a connection repeats a header, so the
/// object is the key: no password is compared here, and none is kept longer than its connection keeps it.
/// </summary>
internal sealed class RecentLogIns(TimeSpan memory)
{
    private readonly ConditionalWeakTable<string, RecentLogIn> _byHeader = [];
    private readonly long _lifeMs = (long)Math.Min(RecentLogIn.LongestLife.TotalMilliseconds, memory.TotalMilliseconds / 2);

    public RecentLogIn? Find(string header) => _byHeader.TryGetValue(header, out var known) && known.Holds ? known : null;

    public void Add(string header, Caller caller, Func<bool> isUnchanged) => _byHeader.AddOrUpdate(header, new RecentLogIn(caller, Environment.TickCount64 + _lifeMs, isUnchanged));
}
