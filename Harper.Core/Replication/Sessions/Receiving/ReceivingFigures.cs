using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <summary>What a receiving session shows in its status. Counts only grow.</summary>
[WrittenBy(typeof(ReceivingFigures))]
internal sealed record Figures
{
    /// <summary>The greatest version or position that has come.</summary>
    public double LastReceived { get; init; }

    /// <summary>The greatest version of a transaction that has come, whatever its origin.</summary>
    public double LastVersion { get; init; }

    public double? LastReceivedAt { get; init; }

    public bool LastWasRecord { get; init; }

    /// <summary>The peer said that it has nothing more to send, so whatever it sends next is new.</summary>
    public bool Drained { get; init; }

    public long Transactions { get; init; }

    public long Records { get; init; }

    /// <summary>Bytes of copied rows, including those of copies that were cut.</summary>
    public long CopiedBytes { get; init; }

    /// <summary>Records of tables that stay local.</summary>
    public long Dropped { get; init; }

    public long Quarantined { get; init; }

    /// <summary>Transactions that came in another node's name and were not taken.</summary>
    public long Disbelieved { get; init; }

    /// <summary>Messages that came with a command, an element or a type of change that this version does not know.</summary>
    public long Unknown { get; init; }
}

/// <summary>Counts what a receiving session gets.</summary>
internal static class ReceivingFigures
{
    public static void OnRequested(ReceivingSteps step) => step.Figures = step.Figures with { Drained = false };

    public static void OnFrame(ReceivingSteps step) => step.Figures = step.Figures with { LastReceivedAt = step.Moment.Now };

    public static void OnData(ReceivingSteps step) =>
        step.Figures = step.Figures with { LastReceivedAt = step.Moment.Now, LastWasRecord = true, Drained = false };

    public static void OnPosition(ReceivingSteps step, double position) =>
        step.Figures = step.Figures with { LastReceived = Math.Max(step.Figures.LastReceived, position), LastWasRecord = false, Drained = true };

    public static void OnStreamed(ReceivingSteps step, double reached, bool isDrained) =>
        step.Figures = step.Figures with { LastReceived = Math.Max(step.Figures.LastReceived, reached), Drained = isDrained };

    public static void OnTransaction(ReceivingSteps step, ReceivedTransaction transaction, in Intake intake) => step.Figures = step.Figures with
    {
        LastVersion = Math.Max(step.Figures.LastVersion, transaction.Stamp.Version),
        Transactions = step.Figures.Transactions + 1,
        Records = step.Figures.Records + transaction.Changes.Length,
        Dropped = step.Figures.Dropped + intake.Dropped,
        Quarantined = step.Figures.Quarantined + (intake.Problem is null ? 0 : 1),
    };

    public static void OnRows(ReceivingSteps step, int records, long bytes, long dropped, long setAside) => step.Figures = step.Figures with
    {
        Records = step.Figures.Records + records,
        CopiedBytes = step.Figures.CopiedBytes + bytes,
        Dropped = step.Figures.Dropped + dropped,
        Quarantined = step.Figures.Quarantined + setAside,
    };

    public static void OnHeld(ReceivingSteps step) => step.Figures = step.Figures with { Quarantined = step.Figures.Quarantined + 1 };

    public static void OnDisbelieved(ReceivingSteps step) => step.Figures = step.Figures with { Disbelieved = step.Figures.Disbelieved + 1 };

    public static void OnUnknown(ReceivingSteps step, int count) => step.Figures = step.Figures with { Unknown = step.Figures.Unknown + count };
}
