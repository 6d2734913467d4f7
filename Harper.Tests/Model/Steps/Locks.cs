using Harper.Tests.Model.Expected;

namespace Harper.Tests.Model.Steps;

/// <summary>The one lock of a history. It is granted for longer than any history takes.</summary>
internal sealed class NamedLock
{
    public string Name { get; } = Guid.NewGuid().ToString();

    /// <summary>That of the last grant; null: there was none.</summary>
    public string? Token { get; set; }

    public bool IsHeld { get; set; }

    public long Fence { get; set; }
}

/// <summary>Asks for the lock, or renews or releases it with the token of its last grant.</summary>
internal sealed record UseLock(char Node, string Operation) : StepAt(Node)
{
    private const string Acquire = "acquire_lock", Release = "release_lock";

    public override bool NeedsMajority => true;

    /// <summary>The edge asks in place of the node.</summary>
    public bool IsByEdge { get; init; }

    public static UseLock Draw(Dice dice) => new(dice.Node(), dice.Pick(Acquire, Acquire, "renew_lock", Release));

    public override bool Applies(World world) => base.Applies(world) && (Operation == Acquire || world.Lock.Token is not null)
        && (!IsByEdge || (world.Real.Edge is not null && world.Expected.IsWhole));

    public override async Task RunAsync(World world)
    {
        var (held, answer) = (world.Lock, Json.Null);
        var request = Operation switch
        {
            Acquire => (object)new { operation = Operation, name = held.Name, ttl = 86_400_000 },
            _ => new { operation = Operation, name = held.Name, token = held.Token },
        };
        var node = IsByEdge ? world.Real.Edge! : world.Real[Node];
        if (IsByEdge) await node.UntilCurrentAsync();
        var refusal = await World.AttemptAsync(async () => answer = await node.DoAsync(request));
        if (refusal is null != (Operation == Acquire != held.IsHeld))
            throw new Difference(Law.LocksHaveOneHolder, $"the lock was {(held.IsHeld ? "held" : "free")}, and the answer was {refusal?.Answer ?? $"{answer}"}");
        if (refusal is not null) return;
        held.IsHeld = Operation != Release;
        if (Operation != Acquire) return;
        var fence = answer.GetProperty("fence").GetInt64();
        if (fence <= held.Fence) throw new Difference(Law.LocksHaveOneHolder, $"the fence {fence} follows {held.Fence}");
        (held.Token, held.Fence) = (answer.GetProperty("token").GetString(), fence);
    }

    public override string ToString() => $"{(IsByEdge ? "the edge" : Node)}: {Operation}";
}
