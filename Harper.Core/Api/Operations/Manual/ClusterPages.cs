namespace Harper.Core.Operations.Manual;

/// <summary>The pages of operations on the cluster, its certificates and its applications, in the form that <see cref="OperationManual"/> reads.</summary>
internal static class ClusterPages
{
    public const string Text = """
        +peer:
          hostname text the other node's name
          url text instead: its replication port, such as wss://server-one:9933
          authorization any username and password of a super_user there; used once
          verify_tls boolean false: accept any certificate at this first contact
          force_signing boolean true: have this node's certificate signed again
          replicates any false, or an object with sends and receives
          sendsTo list the databases that this node sends; with edge and where, only some rows
          receivesFrom list the databases that this node receives
          start_time any take only changes after this time
          shard number the other node's shard
          retain_authorization boolean true: keep the credentials for later connections
        +project:
          project! text the component's name
        +deployment:
          deployment_id! text as list_deployments shows it

        # The cluster
        create_join_token: Creates a token with which one new node joins. "harper token" prints it.
          expires_in number its lifetime in seconds; default: 900
        add_node set_node set_node_replication: Joins this node and another node into one cluster.
          join_token text from "harper token" on a member; it needs no other field
          authority_fingerprint text trust only the authority with this SHA-256, as "create_join_token" there shows it
          + peer
          > {"join_token": "hjt1..."}
        update_node: Changes the replication settings for a peer.
          + peer
          revoked_certificates list serial numbers that no longer identify it
          > {"hostname": "server-two", "revoked_certificates": ["1A2B"]}
        remove_node: Lets a node hand over its clients, writes, records and vote, and removes it.
          hostname! text its name
          wait number seconds to wait before returning 409, while the drain continues; default: 50
          force boolean true: remove it at once, and discard the data that only it has
          cancel boolean true: end its drain, and keep it
          > {"hostname": "server-two"}
        replace_node: Removes a dead node, and creates the token with which its successor joins.
          hostname! text its name
          force boolean true: also if it may have the last copy of a record
          expires_in number the token's lifetime in seconds; default: 900
          > {"hostname": "server-two"}
        move_node: Tells the cluster that a node runs under a new name or address.
          hostname! text its previous name
          to text its new name
          member text on the renamed node itself: the member that lets it in, and signs its certificate
          url text its new replication port, such as wss://server-two:9934
          authorization any with a new name: username and password of a super_user there
          verify_tls boolean false: accept any certificate for the new name
          force boolean true: also if it may have the last copy of a record
          wait number seconds to wait for the connection; default: 50
          > {"hostname": "server-two", "url": "wss://server-two:9934"}
        node_state: Shows whether this node is joining, copying, serving, draining or removed.
        ok_to_stop: Checks whether this node can be stopped safely.
          wait number seconds to wait for a yes; default: 0
        hand_in_writes: Gives a member the writes and records that only this removed node has.
          hostname text the member's name
          url text instead: its replication port
          authorization! any username and password of a super_user there
          verify_tls boolean false: accept any certificate
          revive boolean whether to include old records that the cluster may have deleted
          > {"hostname": "server-one", "authorization": {"username": "admin", "password": "..."}}
        run_alone: Lets this removed node accept writes again, without replicating them.
        configure_cluster: Replaces all peers of this node.
          connections! list the nodes, each with the fields of add_node
          force boolean true: also remove nodes that may have the last copy of a record
          > {"connections": [{"hostname": "server-two"}]}
        cluster_status: Shows the connections and alarms of this node. "harper status" displays them.
          peer text one peer only
        cluster_overview: Shows lag, counters, copies and alarms of all members.
        cluster_members: Lists the operations ports of the nodes to which a client can fail over.
        cluster_network: Shows which member is connected to which.
          timeout number how long to wait for each, in milliseconds
        cluster_get_routes: Lists the configured routes to other nodes.
        cluster_set_routes: Adds routes, which take effect at once.
          routes! list names, URLs or objects with hostname and port
          > {"routes": ["server-two"]}
        cluster_delete_routes: Removes routes.
          routes! list as they were set
          > {"routes": ["server-two"]}
        set_link: Limits, compresses or pauses the link with a peer.
          hostname! text the peer's name, or * for all
          rate_limit any bytes a second in each direction, such as 2MB; 0: no limit
          compression text auto, always or never
          paused boolean as pause_link and resume_link
          > {"hostname": "server-two", "rate_limit": "2MB"}
        pause_link: Pauses replication with a peer. The pause survives restarts.
          hostname! text the peer's name, or * for all
          > {"hostname": "server-two"}
        resume_link: Resumes replication on a paused link.
          hostname! text the peer's name, or * for all
          > {"hostname": "server-two"}
        resync_database: Copies a database again, and merges the rows.
          database! text the database
          from text the node to copy from
          to text instead: a Harper (Node.js) node to copy to
          > {"database": "data", "from": "server-two"}
        accept_data_loss: Makes an incomplete replica serve the rows that it has, and clears the alarm about lost rows.
          database! text the database
          > {"database": "data"}
        verify_database verify: Verifies this node's files, compares every table with every peer, and merges differences.
          database text one database; default: all
          skip_checksums boolean true: only compare the tables
        table_digest: Returns the digest of a table's rows.
          + table replicated
          > {"table": "dog", "replicated": true}
        repair_blob_data: Fetches the contents of blobs that came without them.
          database text one database; default: all
        set_residency: Sets the sharding rule of a table.
          + table
          replicateTo number the number of additional replicas; 0: every node
          residency object instead: a rule that places the records
          > {"table": "dog", "replicateTo": 1}
        residency_status: Shows whether sharded tables are balanced.
          database text one database
          table text one table
          exact_count boolean true: count the records exactly
          + replicated
        locate_records: Shows the current and the intended replicas of records in a fully sharded table.
          + table
          ids! list their keys
          > {"table": "dog", "ids": [1]}
        check_residency: Reports for every node whether it stores geo-pinned data of another location.
          database text one database
          table text one table
        get_conflicts: Lists the writes that lost a conflict on any member, the newest first.
          database text of one database
          table text of one table
          limit number the maximum number of results; default: 100
        restore_conflict: Reapplies a write that lost a conflict.
          id! text as get_conflicts shows it
          > {"id": "..."}
        clear_conflicts: Removes entries from the list of conflicts.
          id text one of them
          database text instead: all of a database
          table text only those of this table
          > {"database": "data"}
        get_constraint_violations: Lists the constraint violations that merges have left on this node, with their rows.
          database text of one database
          table text of one table
          limit number the maximum number of results; default: 100
        get_quarantine: Lists changes of other nodes that cannot be applied here.
          database text one database
          limit number the maximum number of results
          values boolean true: also show the operation and the value of each change
        clear_quarantine: Discards quarantined changes.
          database! text the database
          timestamp number only this transaction, as get_quarantine shows it
          revive boolean true: only write the records again that a restore has left there
          > {"database": "data"}

        # Locks and voters
        acquire_lock: Acquires a cluster-wide lock, and returns its token and a fencing token.
          name! text the lock
          ttl number milliseconds after which it is free again; default: 30000
          wait number how long to wait for it, in milliseconds
          holder text what list_locks calls the holder
          > {"name": "nightly", "ttl": 60000}
        renew_lock: Extends a lock's lease.
          name! text the lock
          token! text from acquire_lock
          ttl number milliseconds from now
          > {"name": "nightly", "token": "..."}
        release_lock: Releases a lock.
          name! text the lock
          token! text from acquire_lock
          > {"name": "nightly", "token": "..."}
        list_locks: Lists the locks that are held.
        transfer_leadership: Makes another voter the Raft leader. Open transactions keep their locks.
          node! text the voter that is to lead
          > {"node": "server-two"}
        set_preferred_leaders: Names the voters that should lead. The first one that is available does.
          nodes! list best first; with an empty list the leader follows the workload
          > {"nodes": ["server-two", "server-three"]}
        reset_consensus: Starts a new Raft group from this node's log, after a permanent loss of quorum.
          confirm! boolean must be true
          > {"confirm": true}

        # Certificates
        list_certificates: Lists the certificates of this node.
        list_authorities: Lists the certificate authorities that this node trusts.
        add_certificate: Adds a certificate or an authority.
          certificate! document in PEM form
          is_authority! boolean whether it signs others
          name text without it, the certificate's own
          private_key document its key in PEM form
          hosts list the names for which it is shown
          uses list the listeners that use it, such as replication or https
          ciphers text the cipher suites to offer with it
          + replicated
          > {"certificate": "@ca.pem", "is_authority": true}
        remove_certificate: Removes a certificate, and its key if no other uses it.
          name! text as list_certificates shows it
          + replicated
          > {"name": "old"}
        renew_certificates: Renews the certificates that the node has issued to itself.
        create_csr: Returns a certificate signing request for this node's key.
        sign_certificate: Signs a certificate signing request with this node's CA.
          csr! document the request in PEM form
          url text the replication URL of the node that asks
          > {"csr": "@request.pem"}
        get_key: Is always refused, because keys never leave a node.

        # Applications
        deploy_component deploy_custom_function_project: Installs or replaces a component. "harper deploy FOLDER" sends a folder.
          project text its name; default: that of the package or the folder
          package text an npm package, a git URL, or a path on the node
          payload bytes instead: a tar or tar.gz archive
          + replicated
          ignore_replication_errors boolean false: fail with 500 if another node fails; true: the command ends with 0 even then
          restart any for Harper (Node.js) nodes: true, or rolling
          install_command text runs in its folder, instead of npm install
          install_timeout number how long that may take, in milliseconds
          > {"package": "owner/kennel", "replicated": true}
        drop_component drop_custom_function_project: Removes a component, or one of its files.
          + project
          file text only this file or folder
          + replicated
          > {"project": "kennel", "replicated": true}
        add_component add_custom_function_project: Creates a small starter application.
          + project replicated
          > {"project": "kennel"}
        component_status: Shows which version of each component runs.
          + replicated
        get_components: Lists the components with their files.
        get_component_file: Reads a file of a component.
          + project
          file! text its path in the component
          encoding text utf8, base64, hex, latin1 or utf16le
          > {"project": "kennel", "file": "schema.graphql"}
        set_component_file: Writes a file of a component.
          + project
          file! text its path in the component
          payload document its content; default: a folder is made
          encoding text utf8, base64, hex, latin1 or utf16le
          + replicated
          > {"project": "kennel", "file": "resources.js", "payload": "@resources.js"}
        package_component package_custom_function_project: Returns a component as an archive.
          + project
          skip_node_modules boolean true: without node_modules
          > {"project": "kennel"}
        list_deployments: Lists past deployments, the newest first.
          project text of one component
          status text pending, success or failed
          since number from this time, in milliseconds since 1970
          until number up to this time
          limit number the maximum number of results; default: 100
          offset number the number of results to skip
        get_deployment: Shows how a deployment went on each node.
          + deployment
          > {"deployment_id": "..."}
        get_deployment_payload: Returns the archive of a deployment.
          + deployment
          > {"deployment_id": "..."}
        delete_deployment_payload: Removes the archive of a deployment. The record stays.
          + deployment replicated
          > {"deployment_id": "..."}
        restart: Restarts the node's process, and reloads its configuration.
          + replicated
          rolling boolean true: all nodes, one after the other
        restart_service: Reloads the components, while the ports stay open.
          service! text http
          + replicated
          rolling boolean false: all nodes at once
          > {"service": "http"}
        restart_status: Shows when the node started, and whether it has caught up.

        # Between nodes
        add_node_back: Is what add_node asks of the other node.
        remove_node_back: Is what remove_node tells the other node.
        drain_node: Is what remove_node asks of the node that leaves.
        get_received_origin_floors: Tells Harper 5.5 how far this node has the writes of a node that it removes.
        take_writes: Is what hand_in_writes asks of the member.
        kept_conflicts: Shows a peer the conflicts that this node has noted.
        exchange_bucket: Tells a peer of the bucket, and asks it to say there how far it has written.
        offer_accounts: Gives a peer the changes of users and roles.
        agreed_versions: Tells a peer which decided changes this node has.
        confirm_read_leases: Confirms to a peer that this node knows which tables have read leases.
        replication_filters: Tells a peer which tables and columns the replication filters name.
        await_commit: Tells a peer the last write of this node, once it has applied a Raft commit.
        reserve_sequences: Reserves ranges of the sequences that a peer has just created or changed.
        request_outcome: Tells a peer whether this node has run a repeated write, or lets it run a first attempt.
        session_marks: Tells a peer which changes of each database this node has, for a session whose token is full.
        device_round: Tells a peer which writes of a device this node has taken, or lets it take them.
        peer_sessions: Lists the SQL sessions and locks of this node for a peer, or signals a session.
        node_time: Tells a peer the time of this node.
        find_keys: Tells a peer with an incomplete replica which records exist.
        incomplete_replicas: Tells a peer which databases are incomplete on this node.
        range_digest: Gives a peer the digests of ranges of rows.
        exchange_rows: Merges a range of rows with a peer.
        exchange_blob: Gives a peer the content of a blob, or takes it.
        """;
}
