using Harper.Actors.Consensus;
using Harper.Core.Consensus;
using Harper.Core.Links;
using Xunit;

namespace Harper.Tests.Links;

public sealed class BatchLimitSpecs
{
    [Fact]
    public void Only_a_failed_large_request_should_reduce_the_limit_and_only_for_a_while()
    {
        var limit = new BatchLimit(1 << 20, targetMs: 1000);
        limit.OnSuccess(1 << 20, tookMs: 2900);
        limit.OnFailure(100, nowMs: 0);
        Assert.False(limit.IsReduced(0));

        limit.OnFailure(1 << 20, nowMs: 0);
        for (var i = 0; i < 10; i++) limit.OnSuccess(limit.Bytes(0), tookMs: limit.Bytes(0) / 128.0);
        Assert.Equal(128_000, limit.Bytes(0));
        Assert.False(limit.IsReduced(BatchLimit.DurationMs));

        for (var i = 0; i < 4; i++) limit.OnSuccess(limit.Bytes(0), tookMs: 5);
        Assert.False(limit.IsReduced(0));
    }

    [Fact]
    public void A_staged_entry_should_be_delivered_whole_or_not_at_all()
    {
        var staged = new StagedPayload(maxBytes: 4);
        var hash = StagedPayload.HashOf([1, 2, 3, 4]);
        Assert.Equal(2, Add(0, [1, 2]));
        Assert.Throws<VoterLinkException>(Assemble);

        Assert.Equal(0, Add(2, [3, 4]));
        Assert.Equal(2, Add(0, [1, 2]));
        Assert.Equal(2, Add(0, [1, 2]));
        Assert.Equal(4, Add(2, [3, 4]));
        Assert.Throws<VoterLinkException>(() => Add(4, [5]));
        Assert.Equal([9, 1, 2, 3, 4], Assemble());

        int Add(int offset, byte[] part) => staged.Add(new Unpacker(new Packer().Id(hash).Int(offset).Rest(part).Packed));

        byte[] Assemble() =>
            staged.Assemble(new Unpacker(new Packer().Id(hash).Byte((byte)VoterCall.Append).Byte(9).Packed)).Fields.Rest().ToArray();
    }
}
