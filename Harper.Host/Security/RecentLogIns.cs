using System.Runtime.CompilerServices;
using Harper.Actors.Operations;

namespace Harper.Host.Security;

/// <summary>
/// Knows the caller of a connection that repeats its name and password. The server hands out the same string object while a connection repeats a header, so the
/// object is the key: no password is compared here, and none is kept longer than its connection keeps it.
/// </summary>
internal sealed class RecentLogIns(TimeSpan memory)
{
    private readonly ConditionalWeakTable<string, LogIn> _byHeader = [];

    /// <summary>A second at most, so that <see cref="PasswordVerifier"/> still sees that the password is in use.</summary>
    private readonly long _lifeMs = (long)Math.Min(1000, memory.TotalMilliseconds / 2);

    /// <param name="users">The present <see cref="UserStore.Version"/>.</param>
    public Caller? Find(string header, object users) =>
        _byHeader.TryGetValue(header, out var known) && ReferenceEquals(known.Users, users) && Environment.TickCount64 < known.Until ? known.Caller : null;

    /// <param name="users">The <see cref="UserStore.Version"/> from before the account was read.</param>
    public void Add(string header, object users, Caller caller) => _byHeader.AddOrUpdate(header, new LogIn(caller, users, Environment.TickCount64 + _lifeMs));

    private sealed record LogIn(Caller Caller, object Users, long Until);
}
