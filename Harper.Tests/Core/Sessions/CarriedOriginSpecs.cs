using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Core.Sessions.SessionScenes;

namespace Harper.Tests.Core.Sessions;

public sealed class CarriedOriginSpecs
{
    [Fact]
    public void A_hub_that_becomes_the_first_should_owe_an_original_a_copy_over_restarts_until_that_is_confirmed()
    {
        var (database, isFirst, copies, state) = (new TestDatabase(), false, 0, default(SendingState)!);
        var context = new SendingContext(Self, Guid.Empty, Peer, DatabaseName.Data, true, true, TableFilter.All)
        {
            IsFirstHubOf = _ => isFirst,
            TakeLeftOut = () => isFirst ? [] : [Third],
        };
        Assert.Equal(0, CopiesAfterStart());
        isFirst = true;
        Assert.Equal(1, CopiesAfterStart());
        Assert.Equal(1, CopiesAfterStart());
        On(SendingEvent.CopySent.Instance);
        On(new SendingEvent.FrameReceived(new ControlFrame.CommittedUpdate(Now)));
        Assert.Equal(0, CopiesAfterStart());

        int CopiesAfterStart()
        {
            database.Reopen();
            (state, copies) = (SendingState.Start(context), 0);
            On(new SendingEvent.FrameReceived(OriginalNamed(Peer)));
            On(new SendingEvent.FrameReceived(new ControlFrame.SubscriptionRequest([ReceivingRequests.Entry(Self, Now, TableFilter.All)], default)));
            On(SendingEvent.Tick.Instance);
            return copies;
        }

        void On(SendingEvent happened)
        {
            var positions = database.Engine.Positions with { HasHistory = true, Head = Now, Confirmed = Vector((Peer, Now)) };
            (state, var effects) = state.On(happened, At(positions), Now);
            foreach (var commit in effects.OfType<SendingEffect.Commit>()) database.Commit(commit.Request);
            copies += effects.Count(effect => effect is SendingEffect.Copy);
        }
    }
}
