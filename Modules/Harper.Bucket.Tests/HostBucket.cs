using Harper.Actors.Buckets;
using Harper.Host.Buckets;
using Harper.Host.Composition;

namespace Harper.Tests.Buckets;

internal static class HostBucket
{
    extension(HarperHost host)
    {
        public BucketFeature Bucket => host.Modules.OfType<BucketModule>().Single().Bucket;
    }
}
