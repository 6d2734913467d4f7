using System.Text.Json;

namespace Harper.Client;

/// <summary>Where a client finds its nodes, and how it stores records. A client in process uses only the latter.</summary>
public sealed class HarperClientOptions
{
    /// <summary>The operations ports of nodes of one cluster, such as <c>https://server-one:9925</c>. The client uses the first one that serves it.</summary>
    public IList<string> Urls { get; set; } = [];

    public string? Username { get; set; }

    public string? Password { get; set; }

    /// <summary>An operation token, instead of name and password.</summary>
    public string? Token { get; set; }

    /// <summary>A PEM file with the authorities that signed the nodes' certificates; null: those of the operating system.</summary>
    public string? CertificateAuthority { get; set; }

    /// <summary>Changes the HTTP handler, for example to show a client certificate.</summary>
    public Action<SocketsHttpHandler>? ConfigureHandler { get; set; }

    /// <summary>How long a node may be silent while an answer is due. The default is a little more than a node gives an operation.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(130);

    /// <summary>How long a subscription that was cut tries to go on before it fails.</summary>
    public TimeSpan ResumeTimeout { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>The database of tables that name none.</summary>
    public string Database { get; set; } = "data";

    /// <summary>How many other nodes must have a write on their disks before it is answered.</summary>
    public int Confirmations { get; set; }

    /// <summary>Each read sees all earlier writes to agreed tables. That costs a round between the nodes, and needs a majority of them.</summary>
    public bool ReadsCurrent { get; set; }

    /// <summary>How records become JSON. By default the names of attributes are in camel case. A trimmed program names its generated context here.</summary>
    public JsonSerializerOptions Json { get; set; } = RecordJson.Web;

    /// <summary>
    /// The client asks for the other members of the cluster, and turns to those that it trusts when the nodes in <see cref="Urls"/> fail.
    /// </summary>
    public bool LearnMembers { get; set; } = true;

    /// <summary>
    /// Members that may get the credentials: <c>server-two</c>, <c>*.db.example.com</c>, <c>10.0.0.0/24</c>, or <c>*</c> for all. The hosts of
    /// <see cref="Urls"/> and members with a certificate of <see cref="CertificateAuthority"/> need no entry.
    /// </summary>
    public IList<string> TrustedHosts { get; set; } = [];

    /// <summary>A node that keeps a request waiting is asked whether it is there. It is left when that question too has no answer for so long.</summary>
    public TimeSpan SilenceTimeout { get; set; } = TimeSpan.FromSeconds(4);

    /// <summary>How long reads fail while no node that answers has all that the client has written or read. After that it goes on with what is there.</summary>
    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long <c>TransactAsync</c> and <c>ModifyAsync</c> run their code again while other writes change what it has read.</summary>
    public TimeSpan TransactionTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Is told when an operator fetches all that a query finds, when an index cannot be made, when members are not trusted, when
    /// <see cref="SessionTimeout"/> has passed, and before an upsert whose key is not set overwrites the record with the key 0.
    /// What it throws ends the call that caused the notice, unless that is a write which may have run.
    /// Null: each notice goes once to the log of the host, or without a host to the standard error.
    /// </summary>
    public Action<string>? OnNotice { get; set; }

    internal void Notify(string notice) => (OnNotice ?? Notices.ToConsole)(notice);
}
