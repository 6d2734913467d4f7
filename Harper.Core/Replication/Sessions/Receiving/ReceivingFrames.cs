using Harper.Core.Commit;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Handles the control messages of a source.</summary>
internal static class ReceivingFrames
{
    public static void On(ReceivingSteps step, ControlFrame frame)
    {
        var dialect = step.Dialect;
        ReceivingFigures.OnFrame(step);
        if (frame.IsOfLaterProtocol || dialect.IsStrange(frame)) ReceivingFigures.OnUnknown(step, 1);
        switch (frame)
        {
            case ControlFrame.PeerName name: ReceivingHandshake.OnName(step, name); break;
            case ControlFrame.DbSchema schema: dialect.OnSchema(step, schema); break;
            case ControlFrame.TableFixedStructure { Attributes.IsDefault: false } table:
                dialect.OnTable(step, new AnnouncedTable(table.Table, table.SchemaDefined, table.Attributes), table.TableId);
                break;
            case ControlFrame.NodeNameToIdMap map: dialect.OnMap(step, map); break;
            case ControlFrame.SequenceIdUpdate update:
                ReceivingFigures.OnPosition(step, update.Position);
                dialect.OnPosition(step, update.Position);
                if (update.Floors?.GetValueOrDefault(step.Context.Peer) is { } floor) dialect.OnFloor(step, floor);
                break;
            case ControlFrame.CopyStart start: ReceivingCopy.OnStart(step, start); break;
            case ControlFrame.CopyComplete complete when step.State.TakesRows: dialect.OnCopyComplete(step, complete); break;
            case ControlFrame.TraceParent trace: step.Add(new ReceivingEffect.ContinueTrace(trace)); break;
            case ControlFrame.OperationRequest request: step.Add(new ReceivingEffect.RunOperation(request)); break;
            case ControlFrame.Disconnect:
                step.Close(new SessionClose(ConnectionEndKind.ForGood, 1000, "the peer said DISCONNECT"));
                break;
            default: dialect.OnFrame(step, frame); break;
        }
    }

    public static void TakeSchema(ReceivingSteps step, ControlFrame.DbSchema schema)
    {
        if (schema.Database == step.Context.Database) Ensure(step, schema.Tables);
        // Only sockets for the database system speak of other databases. This is how new databases spread.
        else if (step.Context.Database.IsSystem)
            step.Add(new ReceivingEffect.EnsureElsewhere(schema.Database, schema.Tables) { HasRows = schema.HasRows, DropsDoneUpTo = schema.DropsDoneUpTo });
    }

    /// <summary>Makes the tables and attributes that are missing here. The edits go through the same queue as the rows that need them.</summary>
    public static void Ensure(ReceivingSteps step, IEnumerable<AnnouncedTable> tables)
    {
        var wanted = tables.Where(table => LocalTables.MayPass(step.Moment.Catalog, table.Table, step.Context.Filter));
        var edits = SchemaAnnouncement.Edits(step.Moment.Catalog, step.Context.Database, wanted);
        if (!edits.IsEmpty) step.Apply(new CommitRequest.Schema(edits), null);
    }
}
