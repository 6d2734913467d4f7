using System.Text;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Links;
using Harper.Core.Membership;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Xunit;

namespace Harper.Tests.Links;

/// <summary>Proves the decisions about a link on plain values: its window, its rate, its options and its packed messages.</summary>
public sealed class LinkRuleSpecs
{
    private const long Least = 512 * 1024, Most = 64 << 20;

    [Theory]
    [InlineData(150, 10_000)]
    [InlineData(150, 100_000)]
    [InlineData(600, 30_000)]
    [InlineData(20, 500)]
    public void A_window_should_keep_a_far_link_busy_and_stay_near_what_the_link_holds(int roundTripMs, int bytesPerMs)
    {
        var window = new LinkWindow(Most);
        window.Saw(roundTripMs);
        var onTheWay = new Queue<(int At, long UpTo)>([(roundTripMs, window.Size(Least))]);
        var (allowed, durable, end) = (0L, 0L, roundTripMs * 40);
        for (var now = 0; now < end; now++)
        {
            while (onTheWay.TryPeek(out var credit) && credit.At <= now) allowed = Math.Max(allowed, onTheWay.Dequeue().UpTo);
            var came = Math.Min(bytesPerMs, allowed - durable);
            durable += came;
            window.BecameDurable(came, now);
            onTheWay.Enqueue((now + roundTripMs, durable + window.Size(Least)));
        }

        Assert.InRange(durable, 0.88 * bytesPerMs * end, (double)bytesPerMs * end);
        Assert.InRange(window.Size(Least), Least, Least + 2.2 * bytesPerMs * roundTripMs);
    }

    [Fact]
    public void A_peer_that_only_answered_its_pings_late_should_turn_out_near_by_how_soon_it_uses_new_credit()
    {
        var window = new LinkWindow(Most);
        window.Saw(3000);
        Assert.Equal(Most, window.Size(Least));
        window.Granted(before: 100, now: 1000);
        window.Arrived(100, now: 1000.1);
        Assert.True(window.IsFar);
        window.Arrived(100, now: 1001);
        Assert.Equal((false, Least), (window.IsFar, window.Size(Least)));
    }

    [Fact]
    public void A_bucket_should_keep_its_rate_and_save_next_to_nothing_while_it_rests()
    {
        var (bucket, sent) = (new RateBucket(), 0L);
        Assert.Equal(0, bucket.Take(1, 100_000, now: 0));
        for (var now = 60_000.0; now < 70_000;)
        {
            if (bucket.Take(3000, 100_000, now) is > 0 and var wait) now += Math.Ceiling(wait) + 4;
            else sent += 3000;
        }

        Assert.InRange(sent, 990_000, 1_010_000);
    }

    [Fact]
    public void Two_wishes_should_give_the_lower_limit_and_compress_only_where_it_pays_or_is_demanded_and_not_refused()
    {
        LinkWish near = default, far = near with { IsFar = true }, limited = near with { Rate = 50_000 };
        LinkWish always = near with { Compression = LinkCompression.Always }, never = near with { Compression = LinkCompression.Never };
        Assert.Equal([false, true, true, true, false], new[] { near, far, limited, always, never }.Select(wish => near.And(wish).Packs));
        Assert.Equal([false, false], new[] { always, far }.Select(wish => never.And(wish).Packs));
        Assert.Equal([50_000, 20_000], new[] { near, near with { Rate = 20_000 } }.Select(wish => limited.And(wish).Rate));
        var frame = new ControlFrame.LinkWished(new LinkWish(LinkCompression.Never, 5_000_000_000, IsFar: true));
        Assert.Equal(frame, ControlFrameCodec.Decode(ControlFrameCodec.Encode(frame), FrameLimits.Default));
    }

    [Theory]
    [InlineData("""{"host":"b","paused":true,"rateLimit":"1.5MB","compression":"never"}""", null)]
    [InlineData("""{"host":"b","paused":"soon"}""", "'paused' must be")]
    [InlineData("""{"host":"b","rateLimit":500}""", "at least 10kB")]
    [InlineData("""{"host":"b","rateLimit":"2Mbit"}""", "bytes a second")]
    [InlineData("""{"host":"b","compression":true}""", "'auto', 'always' or 'never'")]
    public void A_route_should_carry_options_or_be_refused_for_them(string json, string? problem)
    {
        var routes = new RouteParser(new NodeName("a"), "ws", 9933).Parse([JsonElement.Parse(json)]);
        if (problem is null) Assert.Equal(new LinkOptions(true, 1_500_000, LinkCompression.Never), Assert.Single(routes.Routes).Options);
        else Assert.Contains(problem, Assert.Single(routes.Problems).Problem);
    }

    [Fact]
    public void A_packed_message_should_come_back_as_it_was_and_noise_should_go_unpacked()
    {
        var (packer, text, noise) = (new PackedMessages(), Batch(60_000), new byte[60_000]);
        var packed = packer.Pack(text);
        Assert.InRange(packed.Length, 1, text.Length / 2);
        Assert.Equal(text, new PackedMessages().Unpack(packed).ToArray());
        new Random(1).NextBytes(noise);
        for (var i = 0; i < 100; i++) Assert.Same(noise, packer.Pack(noise));
        Assert.Contains(Enumerable.Range(0, 20), _ => packer.Pack(text).Length < text.Length);
    }

    [Fact]
    public void A_packed_message_should_never_unpack_to_more_than_it_states_or_than_a_part_holds()
    {
        var packer = new PackedMessages();
        var packed = packer.Pack(Batch(60_000));
        foreach (var (stated, code) in new[] { (59_999u, FrameErrorCode.Malformed), (60_001u, FrameErrorCode.Malformed), (1u << 29, FrameErrorCode.TooLarge) })
        {
            Varint.Write(packed.AsSpan(1), stated);
            Assert.Equal(code, Assert.Throws<FrameError>(() => packer.Unpack(packed)).Code);
        }

        Assert.Throws<FrameError>(() => packer.Unpack([PackedMessages.Form]));
        Assert.Throws<FrameError>(() => packer.Unpack(packer.Pack([PackedMessages.Form, .. Batch(9000)])));
    }

    [Theory]
    [InlineData(300_000)]
    [InlineData(2_500_000)]
    public void Finer_parts_should_give_the_same_message(int length)
    {
        var (message, coarse, parts) = (Batch(length), new List<byte[]>(), new MessageParts(FrameLimits.Default));
        MessageParts.Split(message, coarse);
        var fine = coarse.SelectMany(each => MessageParts.Finer(each, 100_000)).ToList();
        Assert.All(fine, part => Assert.InRange(part.Length, 3, 100_002));
        Assert.All(fine[..^1], part => Assert.Null(parts.Add(part)));
        Assert.True(parts.Add(fine[^1])!.Value.Span.SequenceEqual(message));
    }

    private static byte[] Batch(int length) =>
        [(byte)MessageForm.Batch, .. Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(0, length / 8).Select(i => $"record {i} ")))[..(length - 1)]];
}
