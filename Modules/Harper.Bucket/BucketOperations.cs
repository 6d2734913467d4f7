using System.Text.Json;
using Harper.Actors.Buckets;
using Harper.Actors.Cluster;
using Harper.Actors.Data;
using Harper.Actors.Jobs;
using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Storage;

namespace Harper.Actors.Operations.Backup;

/// <summary>Names the bucket of the cluster, checks it, and brings records back from it.</summary>
/// <param name="data">With the deadline of a job.</param>
internal sealed class BucketOperations(BucketFeature bucket, IJobs jobs, DataAccess data) : IOperationFamily
{
    private static readonly TimeSpan ProbeDeadline = TimeSpan.FromSeconds(20);

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("set_bucket", OperationAccess.SuperUser, ParseNaming, NameAsync) with { ReadsReplicated = true },
        new("bucket_status", OperationAccess.SuperUser, (_, _) => new(Json(BucketReport.Of(bucket) ?? (object)new { State = "none" }))) { Forwardable = true },
        new("check_bucket", OperationAccess.SuperUser, (call, _) => AsJobAsync(call, Here, CheckAsync)),
        OperationEntry.Of("undo_table", OperationAccess.SuperUser, call => UndoArguments.Parse(call.Fields, Parts.Now), StartUndoAsync),
        new(BucketPeers.Operation, OperationAccess.Node, ExchangeAsync),
    ];

    private BucketParts Parts => bucket.Parts;

    private RestoreWish Here => new(Parts.Node.Self, Parts.Members.Settings.Shard);

    private static OperationAnswer Json(object body) => OperationAnswer.Json(JsonSerializer.SerializeToElement(body, OtherNodes.Json));

    private static async Task<string> CheckAsync(Reading reading, CancellationToken cancellation) =>
        string.Join(". ", await BucketCheck.RunAsync(reading.Cluster, reading.Wish, reading.Tools, reading.Scratch, cancellation).ConfigureAwait(false));

    private BucketNaming ParseNaming(OperationCall call)
    {
        var (fields, check) = (call.Fields, new FieldCheck(call.Fields));
        var changed = Math.Max(Parts.Now, Math.BitIncrement(bucket.Naming?.Changed ?? 0));
        if (check.Flag(ReplicatedFlag.Name) == false) check.Problem("set_bucket is for all nodes: give a single one storage.bucket.url");
        var naming = fields.IsNull("url") || fields.Text("url") == "none" ? new BucketNaming(null, null, null, null, changed)
            : new(check.Required("url"), check.Required("passphrase"), fields.Text("aws_access_key_id"), fields.Text("aws_secret_access_key"), changed);
        if (naming.Url is not null && fields.Text("aws_session_token") is { Length: > 0 })
            check.Problem("A bucket takes no aws_session_token, because the backup would end with it: give lasting keys, or each node a role or a profile");
        check.Throw();
        return Parts.Configured is null ? naming.Checked() with { IsInPlace = Parts.IsInPlace }
            : throw new OperationError(409, "This node has storage.bucket.url: change or remove that key");
    }

    private async ValueTask<OperationAnswer> NameAsync(BucketNaming naming, OperationCall call, CancellationToken cancellation)
    {
        var note = naming.Url is null ? null : await ProbeAsync(naming, cancellation).ConfigureAwait(false);
        await bucket.NameAsync(naming).ConfigureAwait(false);
        var answers = await Task.WhenAll(Parts.Others.Deciding.Select(async peer =>
            new
            {
                Node = peer.Value,
                Reason = await bucket.Peers.CallAsync(peer, bucket.Word, bucket.Offer, cancellation).ConfigureAwait(false)
            })).ConfigureAwait(false);
        var left = Array.FindAll(answers, answer => answer.Reason is not null);
        var incomplete = left.Length == 0 ? null : string.Join("; ", left.Select(answer => $"{answer.Node} has not followed: {answer.Reason}"));
        var nodes = $"{answers.Length + 1 - left.Length} of {answers.Length + 1} nodes";
        return Json(new { Message = naming.Url is null ? $"{nodes} write to no bucket any more" : $"{nodes} write to {naming.Url}", incomplete, note });
    }

    /// <summary>Tries each kind of request, so that a missing right shows now and not when it is needed.</summary>
    /// <returns>What the operator should know about this bucket; null: nothing.</returns>
    private async Task<string?> ProbeAsync(BucketNaming naming, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(ProbeDeadline);
        try
        {
            using var opened = Parts.Open(naming);
            var (name, content) = ($"probe-{Guid.NewGuid():N}", Guid.NewGuid().ToByteArray());
            await opened.Objects.PutAsync(name, content, deadline.Token).ConfigureAwait(false);
            var read = await opened.Objects.GetAsync(name, deadline.Token).ConfigureAwait(false);
            await opened.Objects.DeleteAsync(name, deadline.Token).ConfigureAwait(false);
            await opened.Objects.ListAsync(ObjectNames.Chains, deadline.Token).AnyAsync(deadline.Token).ConfigureAwait(false);
            if (!content.AsSpan().SequenceEqual(read)) throw new IOException("it does not give back what was written");
            return opened.Objects.KeepsDeleted
                ? "The bucket is versioned, so it keeps what nodes delete: give it a lifecycle rule that expires noncurrent versions and delete markers"
                : null;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw OperationError.Bad($"The bucket cannot be used, so nothing was changed: {(failure is IOException ? failure.Message : "it does not answer")}");
        }
    }

    private async ValueTask<OperationAnswer> ExchangeAsync(OperationCall call, CancellationToken cancellation)
    {
        if (call.Caller.Node is not { } name || call.Fields.Element("word")?.Deserialize<BucketWord>(OtherNodes.Json) is not { } word)
            throw OperationError.Bad($"Only nodes call {BucketPeers.Operation}");
        var (peer, soon) = (new NodeName(name), Parts.Now + EngineSettings.Default.MaxClockAheadMs);
        bucket.Peers.Hear(peer, word);
        bucket.Want(Math.Min(word.Wanted, soon));
        var refusal = Parts.Configured is not null ? "it has storage.bucket.url" : Parts.FromPeers == "none" ? "it takes no bucket from peers" : null;
        if (refusal is null && call.Fields.Element("secret")?.Deserialize<BucketNaming>(OtherNodes.Json) is { } offer && offer.Changed <= soon
            && bucket.Peers.SharesAll(peer))
            await bucket.NameAsync(offer.Checked() with { IsFromPeer = true, IsInPlace = false }).ConfigureAwait(false);
        return Json(bucket.Word with { Refusal = refusal });
    }

    private ValueTask<OperationAnswer> StartUndoAsync(UndoArguments undo, OperationCall call, CancellationToken cancellation)
    {
        if (undo.Into is { } into && Parts.Node.Databases.Find(undo.Database)?.Engine.Catalog.Find(into) is not null)
            throw new OperationError(409, $"Table '{into}' exists: 'into' names a new table");
        return AsJobAsync(call, Here with { Until = undo.Until, Database = undo.Database.Value, Cluster = undo.Cluster }, async (reading, ends) =>
        {
            var plan = await PlanAsync(undo, reading, ends).ConfigureAwait(false);
            var rebuild = new DatabaseRebuild(reading.Cluster, plan.Databases[0], reading.Tools, ends);
            using var replica = await rebuild.WholeAsync(reading.Scratch, acceptsLoss: false, plan.Notes).ConfigureAwait(false);
            using var past = replica.Engine.OpenView(Parts.Now);
            using var unexpired = replica.Engine.OpenView(undo.Until);
            var work = new TableUndo(undo, past, unexpired, data, call.Caller, reading.Progress, ends);
            var own = plan.Databases[0].Sources.Find(source => source.Chain.Node == Parts.Node.Self.Value)?.Chain.Living(undo.Database.Value, undo.Until)
                .FirstOrDefault(table => table.Name == undo.Table);
            await work.RunAsync(Parts.Node.Databases, reading.Wish, own, SharedUntil(undo, reading.Cluster)).ConfigureAwait(false);
            reading.Progress.Keep(work.Tally.ToJson([.. plan.Notes, .. work.Notes()]));
            return work.Tally.Message;
        });
    }

    /// <inheritdoc cref="TableLineage.SharedUntil"/>
    private double SharedUntil(UndoArguments undo, StoredCluster past) =>
        undo.Cluster is null || past.Chains.Any(chain => chain.Newest.Chain == bucket.Word.Chain) ? double.PositiveInfinity
        : Math.Min(NewIdentity.BeginningOf(Parts.Era), past.Chains.Max(chain => chain.Newest.Mark));

    /// <summary>What does not replicate must come from this node's own chain, since another node may have other records under the same name.</summary>
    private async Task<MomentPlan> PlanAsync(UndoArguments undo, Reading reading, CancellationToken cancellation)
    {
        var plan = await reading.Cluster.PlanAsync(reading.Wish, cancellation).ConfigureAwait(false);
        if (IsOfAnother(plan)) plan = await reading.Cluster.PlanAsync(reading.Wish with { Node = Parts.Node.Self.Value }, cancellation).ConfigureAwait(false);
        if (IsOfAnother(plan)) throw new OperationError(409, $"'{undo.Database}.{undo.Table}' is this node's own, and the bucket has only that of another");
        return Parts.Node.Databases.Find(undo.Database) is { } live && BucketRules.ConfinedSince(live.Engine, plan.Databases[0]) is { } strict
            ? throw new OperationError(409, $"'{strict}' got its strict rule after that moment: send the undo to a node that is inside all its places")
            : plan;

        bool IsOfAnother(MomentPlan planned)
        {
            var (source, members) = (planned.Databases[0].Sources[0].Chain, Parts.Members);
            return source.Node != Parts.Node.Self.Value && undo.Cluster is null && (!members.Settings.Databases.Includes(undo.Database)
                || members.Current.Plan.Find(new NodeName(source.Node))?.Links.GetValueOrDefault(undo.Database) is { IsApart: true }
                || planned.Databases[0].Sources.SelectMany(each => each.Chain.Tables[undo.Database.Value])
                    .Any(table => table.Definition is { Replicate: false } local && local.Name == undo.Table));
        }
    }

    private async ValueTask<OperationAnswer> AsJobAsync(OperationCall call, RestoreWish wish, Func<Reading, CancellationToken, Task<string>> work)
    {
        if (bucket.Naming is not { Url: not null } naming) throw OperationError.Bad("This node has no bucket: name one with set_bucket");
        return await OperationAnswer.AsJobAsync(jobs, call, async (progress, ends) =>
        {
            var scratch = Path.Combine(Parts.Scratch, $"bucket-{progress.JobId}");
            try
            {
                var writer = bucket.Writer;
                using var own = writer?.Naming.IsSame(naming) == true ? null : Parts.Open(naming);
                var cluster = await new BucketCatchUp(bucket, wish).FindAsync(own ?? writer!.Bucket, ends).ConfigureAwait(false);
                var tools = new RebuildTools(Parts.Node.Stores, Parts.OpenReplica, (what, done, all) =>
                {
                    progress.Report($"{what}: {done} of {all} objects");
                    if (Parts.Node.Stores.RoomOf(Parts.Scratch)?.IsFull(wasFull: true) == true) throw new IOException($"{Parts.Scratch} has no room for it");
                });
                return await work(new Reading(cluster, wish, tools, scratch, progress), ends).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is InvalidDataException or IOException or StoreException)
            {
                throw new OperationError(409, $"Reading the bucket: {failure.Message}");
            }
            finally
            {
                Parts.Node.Stores.Remove(scratch);
            }
        }).ConfigureAwait(false);
    }

    private sealed record Reading(StoredCluster Cluster, RestoreWish Wish, RebuildTools Tools, string Scratch, IJobProgress Progress);
}
