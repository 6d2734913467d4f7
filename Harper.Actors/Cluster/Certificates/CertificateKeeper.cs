using System.Collections.Immutable;
using System.Security.Cryptography.X509Certificates;
using Harper.Actors.Certificates.X509;
using Harper.Actors.Platforms;
using Harper.Core.Certificates;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Certificates;

/// <summary>
/// Keeps the certificates of this node and makes every change of them: rows, key files, and the snapshot that follows from both. CertificateAuthoritiesActor
/// owns it and makes one call at a time.
/// </summary>
internal sealed class CertificateKeeper(CertificateSettings settings, CertificateTable table, KeyRing keys, PublicRoots? publicRoots, Func<DateTimeOffset> now)
{
    /// <summary>A name becomes the key of a row, and part of the name of a key file.</summary>
    private const int MaxNameLength = 250;

    private readonly Dictionary<string, string> _stamps = [];
    private readonly Dictionary<string, ConfiguredRows> _configured = [];
    private ImmutableArray<StoredCertificate> _all = [];
    private ImmutableArray<(string Node, string Pem)> _recorded = [];

    /// <summary>Problems with certificates in the table. The owner logs each of them once.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>Why changed files cannot be used. The owner logs these problems and clears the list.</summary>
    public List<string> FileProblems { get; } = [];

    public CertificateSnapshot Snapshot { get; private set; } = null!;

    public DateTimeOffset Now => now();

    /// <summary>Reads the table, loads what is configured, and makes what a first start needs; true when it made something.</summary>
    public async Task<bool> OpenAsync()
    {
        await LoadConfiguredAsync(onlyChanged: false).ConfigureAwait(false);
        Read();
        if (!settings.IsSecure || Snapshot.Shown(CertificateRow.ReplicationUse, null, now()) is not null) return false;
        await MakeOwnAsync().ConfigureAwait(false);
        return true;
    }

    /// <summary>Takes over the authorities that the node records name. True when they have changed.</summary>
    public bool Trust(NodeRecords records)
    {
        ImmutableArray<(string, string)> recorded = [.. records.All.Where(record => record.Ca is not null).Select(record => (record.Name.Value, record.Ca!))];
        if (recorded.SequenceEqual(_recorded)) return false;
        _recorded = recorded;
        Build();
        return true;
    }

    /// <summary>
    /// Loads the configured files that changed; true when any did. At the start an unusable file is an error. Later its old certificate stays in use, and the
    /// problem is reported.
    /// </summary>
    public async Task<bool> LoadConfiguredAsync(bool onlyChanged = true)
    {
        var changed = false;
        foreach (var entry in settings.Configured)
        {
            if (onlyChanged && _stamps.GetValueOrDefault(entry.Key) == ConfiguredCertificateFiles.StampOf(entry)) continue;
            _stamps[entry.Key] = ConfiguredCertificateFiles.StampOf(entry);
            ConfiguredRows loaded;
            try
            {
                loaded = ConfiguredCertificateFiles.Read(entry, settings.Configured);
            }
            catch (InvalidOperationException failure) when (onlyChanged)
            {
                // The file may be half-written. When the rest is there the file has changed again, and is read again.
                FileProblems.Add(failure.Message);
                continue;
            }
            if (loaded.Key is { } key) keys.Hold(loaded.KeyName!, key);
            _configured[entry.Key] = loaded;
            var stored = table.Read();
            foreach (var replaced in stored.Where(row => ConfiguredCertificateFiles.IsReplaced(row, loaded) && !IsConfigured(row)))
                await table.DeleteAsync(replaced.Name).ConfigureAwait(false);
            foreach (var (row, facts) in loaded.Rows)
            {
                var known = stored.FirstOrDefault(candidate => candidate.Name == row.Name);
                // A certificate that an operator added after the file was written stays (R-CFG-31). A file may go back to an older version, though.
                var isNewer = known is { IsSelfSigned: not true } && known.Pem != row.Pem && (known.FileTime ?? known.UpdatedTime) > row.FileTime;
                if (isNewer && (known!.FileTime is null || IsConfigured(known))) continue;
                if (known is not null && row.SaysTheSameAs(known)) continue;
                await WriteProvidedAsync(row, facts).ConfigureAwait(false);
            }
            changed = true;
        }
        if (changed && onlyChanged) Read();
        return changed;
    }

    public async Task<ImmutableArray<string>> AddAsync(CertificateProtocol.Add add)
    {
        var certificate = CertificateReader.Read(add.Pem);
        if (certificate is null) throw new OperationError(500, $"Invalid certificate format for {add.Name ?? "certificate"}: it must be a certificate in PEM form");
        var facts = CertificateReader.FactsOf(certificate);
        var name = add.Name ?? facts.MainName ?? throw OperationError.Bad("Error extracting certificate host name, please provide a name parameter");
        if (name.Length > MaxNameLength) throw OperationError.Bad($"'name' cannot exceed {MaxNameLength} characters");
        var keyName = StoreKey(add, name, facts);
        if (keyName is null && !add.IsAuthority) throw OperationError.Bad("A suitable private key was not found for this certificate");
        await WriteProvidedAsync(
            new CertificateRow(name, CertificateReader.WithoutKeys(add.Pem)) { PrivateKeyName = keyName, IsAuthority = add.IsAuthority, Hosts = add.Hosts, Uses = add.Uses, Ciphers = add.Ciphers },
            facts).ConfigureAwait(false);
        Read();
        return [name];
    }

    public async Task RemoveAsync(string name)
    {
        var rows = table.Read();
        if (rows.FirstOrDefault(row => row.Name == name) is not { } found) throw OperationError.Bad($"{name} not found");
        await table.DeleteAsync(name).ConfigureAwait(false);
        if (found.PrivateKeyName is { } key && !rows.Any(row => row.Name != name && row.PrivateKeyName == key)) keys.Delete(key);
        Read();
    }

    /// <summary>The authority that signs: one that the operator gave with its key, else the built-in one, which is made when it is first needed.</summary>
    public async Task<(StoredCertificate Authority, SigningKey Key)> SignerAsync()
    {
        if (Signers().FirstOrDefault() is { Authority: not null } found) return found;
        await MakeOwnAsync().ConfigureAwait(false);
        return Signers().First();
    }

    public CertificateProtocol.Request CreateRequest() => new(CertificateMaker.MakeRequest(OwnProfile, keys.Own(settings.Timings.KeyBits)), KeyRing.OwnKey);

    public CertificateProtocol.JoinPrepared PrepareJoin(bool forceSigning)
    {
        var own = Snapshot.Shown(CertificateRow.ReplicationUse, null, now());
        if (forceSigning || own is null || own.Row.IsSelfSigned is true || own.Facts.IsSelfIssued) return new CertificateProtocol.JoinPrepared(CreateRequest().Pem, null);
        return new CertificateProtocol.JoinPrepared(null, Snapshot.OwnAuthority(now()) is { } authority ? CertificateReader.ToPem(authority.Certificate) : null);
    }

    /// <summary>Stores a certificate that another authority signed, after checking that it is the one that this node asked for.</summary>
    public async Task CompleteJoinAsync(CertificateProtocol.CompleteJoin join)
    {
        var certificate = CertificateReader.Read(join.Certificate);
        var authority = CertificateReader.Read(join.SigningAuthority);
        if (certificate is null || authority is null) throw new OperationError(500, "the certificate or its authority cannot be read");
        var facts = CertificateReader.FactsOf(certificate);
        if (facts.KeyFingerprint != keys.Own(settings.Timings.KeyBits).Fingerprint) throw new OperationError(500, "the certificate that came back is not for the key of this node");
        if (!CertificateNames.Of(facts).Contains(settings.Self.Value)) throw new OperationError(500, $"the certificate that came back does not name {settings.Self}");
        var claim = ChainVerdict.Judge(certificate, null, [], [authority], null, CertificateRole.Server, now());
        if (claim.Problem is { } problem) throw new OperationError(500, $"the certificate that came back is not usable: {problem}");
        var authorityFacts = CertificateReader.FactsOf(authority);
        var authorityName = authorityFacts.MainName ?? authorityFacts.Subject;
        // The authority that came back may be this node's own, if the signer was itself signed by this node. The row with the key stays.
        if (_all.FirstOrDefault(stored => stored.Row.Name == authorityName) is not { Candidate.HasKey: true })
            await table.WriteAsync(new CertificateRow(authorityName, CertificateReader.ToPem(authority)) { IsAuthority = true }, authorityFacts).ConfigureAwait(false);
        await table.WriteAsync(
            new CertificateRow($"{settings.Self}-replication", CertificateReader.ToPem(certificate))
            {
                PrivateKeyName = KeyRing.OwnKey, IsSelfSigned = false, Uses = [CertificateRow.ReplicationUse],
            }, facts).ConfigureAwait(false);
        Read();
    }

    /// <summary>
    /// Makes this node's own authority and certificate anew (R-SEC-11, R-CLI-02). The key stays the same, so that certificates which the authority signed
    /// before are still trusted.
    /// </summary>
    public async Task<ImmutableArray<string>> MakeOwnAsync()
    {
        var key = keys.Own(settings.Timings.KeyBits);
        var authority = CertificateMaker.MakeAuthority(CertificateProfile.AuthorityOf(settings.Self), key, now(), settings.Timings.Lifetime);
        var lifetime = settings.Timings.Lifetime < LongestOwnLifetime ? settings.Timings.Lifetime : LongestOwnLifetime;
        var node = CertificateMaker.MakeNode(OwnProfile, key.Generator.PublicKey, authority, key, now(), lifetime);
        var isNameTaken = table.Read().Any(row => row.Name == settings.Self.Value && row.IsSelfSigned is not true);
        ImmutableArray<CertificateRow> rows =
        [
            new(isNameTaken ? SpareOwnName : settings.Self.Value, CertificateReader.ToPem(node)) { Uses = [CertificateRow.ReplicationUse] },
            new(CertificateNames.AuthorityPrefix + settings.Self.Value, CertificateReader.ToPem(authority)) { IsAuthority = true, Uses = [] },
        ];
        foreach (var old in table.Read().Where(row => row.IsSelfSigned is true && rows.All(made => made.Name != row.Name)))
            await table.DeleteAsync(old.Name).ConfigureAwait(false);
        foreach (var (row, certificate) in rows.Zip([node, authority]))
            await table.WriteAsync(row with { PrivateKeyName = KeyRing.OwnKey, IsSelfSigned = true }, CertificateReader.FactsOf(certificate)).ConfigureAwait(false);
        Read();
        return [.. rows.Select(row => row.Name)];
    }

    /// <summary>Apple's systems reject a server certificate that is valid for more than 825 days, even from an authority that the user trusts.</summary>
    private static TimeSpan LongestOwnLifetime => TimeSpan.FromDays(820);

    /// <summary>Rows are keyed by common name. The node's own certificate takes this name when a provided one has the node's name too.</summary>
    private string SpareOwnName => $"{settings.Self}-self-signed";

    /// <summary>A certificate that is only for clients must not replace the node's own, which the peers still need.</summary>
    private async Task WriteProvidedAsync(CertificateRow row, CertificateFacts facts)
    {
        var isForPeers = !row.IsAuthority && row.IsMeantFor(CertificateRow.ReplicationUse);
        var own = table.Read().FirstOrDefault(stored => stored.Name == row.Name && stored is { IsSelfSigned: true, IsAuthority: false });
        if (!isForPeers && own is not null && CertificateReader.Read(own.Pem) is { } certificate)
            await table.WriteAsync(own with { Name = SpareOwnName }, CertificateReader.FactsOf(certificate)).ConfigureAwait(false);
        await table.WriteAsync(row, facts).ConfigureAwait(false);
    }

    private bool IsConfigured(CertificateRow row) =>
        _configured.Values.Any(loaded => loaded.Rows.Any(each => each.Row.Name == row.Name && each.Row.Pem == row.Pem));

    private CertificateProfile OwnProfile => CertificateProfile.OfNode(settings.Self, settings.Url);

    private IEnumerable<(StoredCertificate Authority, SigningKey Key)> Signers() =>
        from stored in _all
        where stored.Row.IsAuthority && stored.Candidate.HasKey && stored.Facts.IsAuthority && stored.Facts.ValidTo > now()
        orderby stored.Row.IsSelfSigned is true
        select (stored, keys.Find(stored.Row.PrivateKeyName!)!);

    private string? StoreKey(CertificateProtocol.Add add, string name, CertificateFacts facts)
    {
        if (add.PrivateKey is not { } pem) return keys.NameOf(facts.KeyFingerprint);
        if (SigningKey.FromPem(pem) is not { } key) throw OperationError.Bad("'private_key' must be an unencrypted private key in PEM form (RSA or EC)");
        if (key.Fingerprint != facts.KeyFingerprint) throw OperationError.Bad("The private key does not belong to this certificate");
        if (keys.NameOf(key.Fingerprint) is { } known) return known;
        var file = KeyRing.FileNameFor(name);
        // Do not overwrite a file that belongs to another key: the certificate that uses it would be lost.
        for (var number = 2; keys.Find(file) is not null && table.Read().Any(row => row.Name != name && IsOf(row, file)); number++)
            file = KeyRing.FileNameFor($"{name}-{number}");
        keys.Store(file, pem, key);
        return file;

        static bool IsOf(CertificateRow row, string file) => file.Equals(row.PrivateKeyName, Platform.Current.NameComparison);
    }

    private void Read()
    {
        Problems.Clear();
        var all = ImmutableArray.CreateBuilder<StoredCertificate>();
        foreach (var row in table.Read())
        {
            if (CertificateReader.Read(row.Pem) is not { } certificate)
            {
                Problems.Add($"certificate {row.Name} in {CertificateRow.Table} cannot be read; add it again or remove it");
                continue;
            }
            var facts = CertificateReader.FactsOf(certificate);
            var key = row.PrivateKeyName is { } name ? keys.Find(name) : null;
            var fits = key is not null && key.Fingerprint == facts.KeyFingerprint;
            if (row.PrivateKeyName is { } missing && !fits) Problems.Add($"the key of certificate {row.Name}, keys/{missing}, is missing or belongs to another certificate");
            all.Add(new StoredCertificate(new CertificateCandidate(row, facts, fits), fits && !row.IsAuthority ? key!.Attach(certificate) : certificate));
        }
        _all = all.ToImmutable();
        Build();
        if (settings.IsReachedSecurely && Snapshot.Shown(CertificateRow.ReplicationUse, null, now()) is { } own && NameProblem(own) is { } named) Problems.Add(named);
    }

    /// <summary>
    /// Says whether the certificate names this node, since peers compare the two (R-SEC-08). So the operator reads of a mistake here, and not only in the
    /// refusals of other nodes.
    /// </summary>
    private string? NameProblem(StoredCertificate own)
    {
        if (own.Facts.CommonName == settings.Self.Value) return null;
        return CertificateNames.IsFor(own.Facts, settings.Self.Value)
            ? $"certificate {own.Row.Name} names this node ({settings.Self}) only as an alternative name; that works, the common name is {own.Facts.CommonName ?? "missing"}"
            : $"certificate {own.Row.Name} does not name this node: neither its common name nor an alternative name is {settings.Self}; other nodes will refuse it";
    }

    private void Build()
    {
        var authorities = new Dictionary<string, KnownAuthority>();
        foreach (var stored in _all.Where(stored => stored.Row.IsAuthority))
            Take(stored.Certificate, stored.Facts, $"{CertificateRow.Table} {stored.Row.Name}", stored.Candidate.HasKey);
        foreach (var (node, pem) in _recorded)
            foreach (var certificate in CertificateReader.ReadAll(pem)) Take(certificate, CertificateReader.FactsOf(certificate), $"record of {node}", false);
        var sources = new Dictionary<string, ConfiguredCertificate>();
        foreach (var entry in settings.Configured)
        {
            if (!_configured.TryGetValue(entry.Key, out var loaded)) continue;
            foreach (var each in loaded.Rows) sources[each.Facts.Fingerprint] = entry;
        }

        Snapshot = new CertificateSnapshot(settings.Self.Value, _all, [.. authorities.Values], publicRoots) { Sources = sources };

        void Take(X509Certificate2 certificate, CertificateFacts facts, string source, bool canSign) =>
            authorities.TryAdd(facts.Fingerprint, new KnownAuthority(facts.MainName ?? facts.Subject, facts, certificate, source, canSign));
    }
}
