using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Handles the control messages of a source.</summary>
internal static class ReceivingFrames
{
    public static void On(ReceivingSteps step, ControlFrame frame)
    {
        step.State = step.State with { LastReceivedAt = step.Moment.Now };
        // 5.3 puts a map of its own where ours describe the source of a copy.
        if (frame.IsOfLaterProtocol || (frame is ControlFrame.CopyStart { Source: not null } && !step.State.IsOurs)) step.State = step.State with { Unknown = step.State.Unknown + 1 };
        switch (frame)
        {
            case ControlFrame.PeerName name: ReceivingHandshake.OnName(step, name); break;
            case ControlFrame.DbSchema schema: OnSchema(step, schema); break;
            case ControlFrame.TableFixedStructure table: OnTable(step, table); break;
            case ControlFrame.NodeNameToIdMap map: OnMap(step, map); break;
            case ControlFrame.SequenceIdUpdate update: OnPosition(step, update.Position); break;
            case ControlFrame.BlobChunk chunk: ReceivingBlobs.OnChunk(step, chunk); break;
            case ControlFrame.CopyStart start: ReceivingData.OnCopyStart(step, start); break;
            case ControlFrame.CopyComplete complete: ReceivingData.OnCopyComplete(step, complete); break;
            case ControlFrame.Patience patience when step.State.IsOurs: ReceivingConfirmations.OnPatience(step, patience); break;
            case ControlFrame.TraceParent trace: step.Add(new ReceivingEffect.ContinueTrace(trace)); break;
            case ControlFrame.OperationRequest request: step.Add(new ReceivingEffect.RunOperation(request)); break;
            case ControlFrame.OperationResponse answer:
                OriginalClock.OnAnswer(step, answer);
                V5OwnWrites.OnAnswer(step, answer);
                OriginalVersion.OnAnswer(step, answer);
                break;
            case ControlFrame.Disconnect:
                step.Close(new SessionClose(ConnectionEndKind.ForGood, 1000, "the peer said DISCONNECT"));
                break;
        }
    }

    private static void OnSchema(ReceivingSteps step, ControlFrame.DbSchema schema)
    {
        if (!step.State.AwaitedSetup.IsEmpty && schema.SetupRequestId.Span.SequenceEqual(step.State.AwaitedSetup.Span))
            step.State = step.State with { AwaitedSetup = default };
        Answered(step);
        if (!step.State.IsOurs) schema = schema with { Tables = OriginalNames.Here(schema.Tables) };
        if (schema.Database != step.Context.Database)
        {
            // Only sockets for the database system speak of other databases. This is how new databases spread.
            if (step.Context.Database.IsSystem) step.Add(new ReceivingEffect.EnsureElsewhere(schema.Database, schema.Tables));
            return;
        }

        if (!step.State.IsOurs && !schema.Tables.IsDefaultOrEmpty) step.State = step.State with { TheirTables = step.State.TheirTables.Union(schema.Tables.Select(table => table.Table)) };
        RemadeTables.OnTables(step, schema.Tables);
        Ensure(step, schema.Tables);

        // 4.7 was seen to send nothing of what was written before the request, when the socket was opened before the database existed. On the next socket it
        // does.
        if (step.State is { WasEmpty: true, Kind: PeerKind.Original4 } && !schema.Tables.IsDefaultOrEmpty && !step.Moment.Positions.Cursors.ContainsKey(step.Context.Peer))
            step.Close(SessionClose.Resume("the database came to be after the socket"));
    }

    private static void OnTable(ReceivingSteps step, ControlFrame.TableFixedStructure table)
    {
        if (table.Attributes.IsDefault) return;
        var announced = new AnnouncedTable(table.Table, table.SchemaDefined, step.State.IsOurs ? table.Attributes : OriginalNames.Here(table.Attributes));
        RemadeTables.OnId(step, announced, table.TableId);
        Ensure(step, [announced]);
    }

    /// <summary>Makes the tables and attributes that are missing here. The edits go through the same queue as the rows that need them.</summary>
    private static void Ensure(ReceivingSteps step, IEnumerable<AnnouncedTable> tables)
    {
        var wanted = tables.Where(table => LocalTables.MayPass(step.Moment.Catalog, table.Table, step.Context.Filter));
        var edits = SchemaAnnouncement.Edits(step.Moment.Catalog, step.Context.Database, wanted);
        if (!edits.IsEmpty) step.Apply(new CommitRequest.Schema(edits), null);
    }

    private static void OnMap(ReceivingSteps step, ControlFrame.NodeNameToIdMap map)
    {
        if (!step.State.CopyEnding) step.State = step.State with { AwaitsReread = false };
        step.State = step.State with { Run = step.State.AskedRun?.Again() };
        Answered(step);
        RelayedOrigins.OnMap(step, map);
        if (step.State.IsOurs) CoveredOrigins.OnMap(step, map);
    }

    private static void OnPosition(ReceivingSteps step, double position)
    {
        step.State = step.State with { LastReceived = Math.Max(step.State.LastReceived, position), LastWasRecord = false, Drained = true };
        if (step.State.IsOurs)
        {
            // Between ours this position is not stored. It is confirmed once everything before it is durable.
            step.Apply(null, position);
            return;
        }

        if (step.State is { Phase: ReceivingPhase.Copying, Kind: PeerKind.Original4, CopyEnding: false })
        {
            ReceivingData.EndCopy(step, position);
            return;
        }

        if (position <= 0 || step.State is { Phase: ReceivingPhase.Copying, CopyEnding: false } or { AwaitsReread: true } or { Leaving: not null }) return;
        if (ReceivingBlobs.Reached(step, position) is not { } reached) return;
        var cursor = new PositionUpdate.Cursor(step.Context.Peer, V5Positions.Cursor(step, position)!.Value);
        step.Apply(new CommitRequest.Positions(ImmutableArray.Create<PositionUpdate>(cursor)), reached);
    }

    /// <summary>A schema (145) or a map of origins (141) answers a request: the source streams now. A copy begins with its own marker instead.</summary>
    private static void Answered(ReceivingSteps step)
    {
        if (step.State.Phase != ReceivingPhase.Requested || step.State.CopyTurn || !step.State.AwaitedSetup.IsEmpty || V5Probe.Ends(step)) return;
        step.State = step.State with
        {
            Phase = ReceivingPhase.Streaming, ProgressAt = step.Moment.Now, OwnWritesAskedAt = step.State.OwnWritesAskedAt is null ? null : step.Moment.Now,
        };
        var excluded = step.State.Excluded;
        ReceivingTurns.FollowDirect(step);
        // The rest of this answer will pass for the answer to the new request, and may bring what only that one excludes.
        step.State = step.State with { Reported = step.State.Reported.Union(step.State.Excluded.Except(excluded)) };
    }
}
