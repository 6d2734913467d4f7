using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Consensus;

/// <param name="Life">Made together with the node's log. A node that has lost its log is another voter, so it cannot break the promises of the old one.</param>
internal readonly record struct Voter(NodeName Name, Guid Life)
{
    public static ImmutableArray<Voter> ReadAll(Unpacker from) => from.List(each => new Voter(new NodeName(each.Text()), each.Id()));

    public static Packer WriteAll(Packer to, ImmutableArray<Voter> voters) => to.List(voters, (each, voter) => each.Text(voter.Name.Value).Id(voter.Life));

    /// <summary>
    /// The voters after the next change; null: they are as they should be. One voter comes or goes at a time, so that old and new majorities always meet.
    /// </summary>
    /// <param name="present">The members that answer and have a log of this group.</param>
    /// <param name="answers">A voter stays while those that answer would be no majority without it; null: all count as answering.</param>
    public static ImmutableArray<Voter>? Next(ImmutableArray<Voter> voters, IReadOnlyCollection<Voter> present, Func<NodeName, bool> hasLeft,
        Func<Voter, bool>? answers = null)
    {
        foreach (var voter in voters)
        {
            var isReplaced = present.Any(other => other.Name == voter.Name && other.Life != voter.Life);
            if ((isReplaced || hasLeft(voter.Name)) && voters.Remove(voter) is var rest && 2 * rest.Count(answers ?? (_ => true)) > rest.Length) return rest;
        }

        foreach (var member in present)
            if (!hasLeft(member.Name) && voters.All(voter => voter.Name != member.Name)) return voters.Add(member);
        return null;
    }
}
