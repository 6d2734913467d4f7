namespace Harper.Actors.Transport;

/// <summary>What has moved over a socket so far. Only the bytes of payloads are counted.</summary>
/// <param name="BytesWaiting">Bytes that were handed over for sending and are not written yet.</param>
/// <param name="LastMoved">Time since a byte moved in either direction, pings and pongs included.</param>
public readonly record struct PeerTraffic(
    long BytesReceived, long BytesSent, long MessagesReceived, long MessagesSent, long BytesWaiting, TimeSpan LastMoved);
