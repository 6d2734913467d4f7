using Harper.Actors.Membership;
using Harper.Core.Transactions;

namespace Harper.Actors.Subscriptions;

/// <summary>
/// Streams to 4.7, which gets no removal of a node that has been added again. A late patch takes back the version of its record there, so the old removal would
/// count as new. An original that loses its own record that way closes its sockets before the rest of the log arrives.
/// </summary>
internal sealed class StreamToOriginal4(SubscriptionSource source, SubscriptionWork work) : StreamToOriginal(source, work)
{
    public override Predicate<Change>? Withheld
    {
        get
        {
            var withheld = base.Withheld;
            if (!Source.Database.Name.IsSystem) return withheld;
            var records = new NodeRecordTable(Source.Database, Source.Self);
            return change => withheld?.Invoke(change) == true || records.IsOutdatedRemoval(change);
        }
    }
}
