using Harper.Core.Identity;
using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>The end of a socket that was dialled to a scripted original, without the socket: frames go in, and messages wait in <see cref="Out"/>.</summary>
internal abstract class ScriptedSender(ScriptedNode node)
{
    private readonly Dictionary<int, int> _announced = [];
    private IEnumerator<bool>? _serving;

    public Queue<byte[]> Out { get; } = new();

    public abstract void On(ControlFrame frame);

    /// <summary>Serves the request a little further. False: there is nothing to send now.</summary>
    public bool Advance() => _serving is not null && _serving.MoveNext() && _serving.Current;

    protected void ForgetStructures() => _announced.Clear();

    /// <summary>Stops what is served. What that had read and not sent is lost.</summary>
    /// <param name="steps">Each says whether it has done anything.</param>
    protected void Serve(IEnumerable<bool>? steps) => _serving = steps?.GetEnumerator();

    protected void Send(ControlFrame frame) => Out.Enqueue(node.Encode(frame));

    /// <summary>Adds a change to the message, and sends what the peer must know before it.</summary>
    protected void Add(V5Message message, V5Change change)
    {
        byte[] value;
        lock (change.Table) value = change.Raw ?? (change.Value is null ? [0xC0] : change.Table.Write(change.Value));
        if (_announced.GetValueOrDefault(change.Table.Id, -1) != change.Table.Structures)
        {
            _announced[change.Table.Id] = change.Table.Structures;
            Send(change.Table.Announce());
        }

        if (change.Holders is { } holders) Send(new ControlFrame.ResidencyList([.. holders.Select(name => new NodeName(name))], V5Message.ResidencyId));
        message.Add(change, node.OriginId(change.Origin), value);
    }
}
