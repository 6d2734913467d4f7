using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>What 4.7 does on a socket that was dialled to it. A new request replaces the one before, and only the origins that it names are sent.</summary>
internal sealed class Original4Sender(Original4Node node) : ScriptedSender(node)
{
    public override void On(ControlFrame frame)
    {
        switch (frame)
        {
            case ControlFrame.PeerName name: Send(new ControlFrame.PeerName(node.Name, name.Database, node.Announced)); break;
            case ControlFrame.SubscriptionRequest request: Serve(request.Entries.IsEmpty ? null : Steps(request)); break;
            case ControlFrame.OperationRequest operation: Send(node.Answer(operation)); break;
        }
    }

    private IEnumerable<bool> Steps(ControlFrame.SubscriptionRequest request)
    {
        foreach (var origin in node.Origins.Concat(request.Entries.Select(entry => entry.Name))) node.OriginId(origin);
        Send(new ControlFrame.DbSchema(node.Announced, node.Database));
        Send(node.OriginMap());
        ForgetStructures();
        var (message, at) = (new V5Message(), request.Entries.Min(entry => entry.StartTime));
        if (at == 0)
        {
            // A copy has no marks, no origins and no times of expiry. The stream goes on from its newest row, and so lacks what was written behind the walk.
            at = node.Clock();
            foreach (var (table, key) in node.Tables.SelectMany(table => node.Rows(table.Name).Select(row => (table, row.Key))))
            {
                var row = node.RowOf(table.Name, key)!;
                at = Math.Max(at, row.StoredAt);
                Append(message, new V5Change(row.Version, node.Name, table, key, ScriptedNode.PutAction, row.Value));
                yield return true;
            }

            if (!message.IsEmpty) Out.Enqueue(message.End(0));
        }

        while (true)
        {
            var hasSkipped = false;
            while (node.After(at) is var (position, change))
            {
                at = position;
                hasSkipped = !request.Entries.Any(entry => entry.Name == change.Origin && entry.StartTime < at && !(entry.EndTime <= at));
                if (!hasSkipped) Append(message, change);
                else if (!message.IsEmpty) Send(new ControlFrame.SequenceIdUpdate(at));
                yield return true;
            }

            if (!message.IsEmpty) Out.Enqueue(message.End(at));
            else if (hasSkipped) Send(new ControlFrame.SequenceIdUpdate(at));
            yield return false;
        }
    }

    private void Append(V5Message message, V5Change change)
    {
        if (!message.IsEmpty && message.Time != change.Version) Out.Enqueue(message.End(null));
        if (message.IsEmpty) message.Begin(change.Version);
        Add(message, change);
    }
}
