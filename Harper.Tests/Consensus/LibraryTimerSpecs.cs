using System.Runtime.CompilerServices;
using Harper.Actors.Consensus;
using Xunit;

namespace Harper.Tests.Consensus;

/// <summary>The compiler does not check private fields. LeaderTransferSpecs checks that they still have their effect.</summary>
public sealed class LibraryTimerSpecs
{
    [Fact]
    public void The_Raft_library_should_have_the_fields_that_a_transfer_sets()
    {
        var group = (RaftGroup)RuntimeHelpers.GetUninitializedObject(typeof(RaftGroup));
#pragma warning disable CA1816 // The finalizer needs a constructed object.
        GC.SuppressFinalize(group);
#pragma warning restore CA1816
        Assert.Equal(0, LibraryTimers<RaftVoter>.ElectionTimeoutMs(group));
        Assert.True(LibraryTimers<RaftVoter>.LeaderHeardAt(group).IsEmpty);
    }
}
