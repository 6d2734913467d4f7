using System.Net;
using System.Net.Sockets;

namespace Harper.Tests.Support;

/// <summary>
/// Hands out loopback addresses, so that clusters of specs that run at the same time never meet, also in different processes. Fixed addresses in specs stay out
/// of both ranges, and so do those that Aspire's hosting chooses, from 127.128 up.
/// </summary>
internal static class Loopback
{
    private static readonly Prefixes Usual = new(28 * 250, number => $"127.{100 + (number / 250)}.{number % 250}");
    private static readonly Prefixes OfOriginals = new(150, number => $"127.0.{100 + number}");

    /// <summary>The first three numbers of addresses that no other spec has, from 127.100.0 up.</summary>
    public static string TakePrefix() => Usual.Take();

    /// <summary>The same from 127.0.100 up, where there are few. An original dials from its own address only if that begins with 127.0.</summary>
    public static string TakePrefixForOriginals() => OfOriginals.Take();

    /// <summary>A process claims a prefix by binding a port in it. It keeps its latest claims, since no cluster outlives so many later ones.</summary>
    private sealed class Prefixes(int count, Func<int, string> prefixOf)
    {
        private const int ClaimedPort = 9900;

        private readonly Queue<Socket> _claims = new();
        private readonly int _mostClaims = Math.Min(count / 4, 250);
        private int _next = Random.Shared.Next(count);

        public string Take()
        {
            lock (_claims)
            {
                for (var tried = 0; tried < count; tried++)
                {
                    var prefix = prefixOf(_next = (_next + 1) % count);
                    if (!TryClaim(prefix)) continue;
                    if (_claims.Count > _mostClaims) _claims.Dequeue().Dispose();
                    return prefix;
                }
            }

            throw new InvalidOperationException($"Other runs of the specs hold all addresses from {prefixOf(0)} up.");
        }

        private bool TryClaim(string prefix)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            try
            {
                socket.Bind(new IPEndPoint(IPAddress.Parse($"{prefix}.254"), ClaimedPort));
                _claims.Enqueue(socket);
                return true;
            }
            catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                socket.Dispose();
                return false;
            }
        }
    }
}
