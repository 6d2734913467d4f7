namespace Harper.Core.Sessions;

/// <summary>What the dialects keep in a receiving session. The parts of other dialects than the peer's stay as they began.</summary>
internal sealed record ReceivingDialectStates
{
    public LackingSearch Ours { get; init; } = new();

    public OriginalState Original { get; init; } = new();

    public BlobState Blobs { get; init; } = new();

    public Original4State Original4 { get; init; } = new();

    public V5State V5 { get; init; } = new();

    public static ReceivingDialectStates After(V5Handover before) => new() { V5 = V5State.After(before) };
}

/// <summary>What the dialects keep in a sending session.</summary>
internal sealed record SendingDialectStates
{
    public V5SendingState V5 { get; init; } = new();
}

/// <summary>Lets a dialect read and replace its part of the state as shared code does with its own.</summary>
internal static class DialectSteps
{
    extension(ReceivingSteps step)
    {
        public LackingSearch Lacking { get => step.Dialects.Ours; set => step.Dialects = step.Dialects with { Ours = value }; }

        public OriginalState Original { get => step.Dialects.Original; set => step.Dialects = step.Dialects with { Original = value }; }

        public BlobState Blobs { get => step.Dialects.Blobs; set => step.Dialects = step.Dialects with { Blobs = value }; }

        public Original4State Original4 { get => step.Dialects.Original4; set => step.Dialects = step.Dialects with { Original4 = value }; }

        public V5State V5 { get => step.Dialects.V5; set => step.Dialects = step.Dialects with { V5 = value }; }
    }

    extension(SendingSteps step)
    {
        public V5SendingState V5 { get => step.Dialects.V5; set => step.Dialects = step.Dialects with { V5 = value }; }
    }
}
