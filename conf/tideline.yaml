# Configuration of a Tideline node. Every key is here with its default: a file needs only what differs.
#
# Later sources win: this file, then the environment (grpc.port is TIDELINE_GRPC_PORT), then the command
# line (--set grpc.port=7430). Unknown keys are refused. `tideline config reload` applies the keys that are
# marked "live"; all others need a restart.
#
# Sizes are bytes and may be written 64KiB, 1MiB, 1.5GiB. Times are milliseconds and may be written 500ms,
# 5s, 10m, 1h30m, 3d, 2w; 3M is refused, because it could be minutes or months. "0 = automatic" sizes are
# computed from the JVM's heap limit (-Xmx) and the machine; the node logs what it uses at start.
#
# A list is a YAML list, or one text with commas. An empty value leaves the default. A path may begin with ~/.
# In this file, ${NAME} and ${NAME:-default} take a value from the environment. Aliases and merge keys work,
# and top-level keys that begin with x- may hold their anchors. Save the file as UTF-8.

node:
  # Name of this node in its cluster; stays with the data directory. Letters, digits, '.', '_', '-'.
  id: node-1
  # Where everything is kept; relative to the working directory. One process at a time uses it.
  data_directory: data
  # What the data directory is on: ssd or hdd. The log is there, too, and all writes wait for it: better an SSD.
  media: ssd
  # Disks for more partitions, with what they are: hdd=/mnt/disk1, ssd=/mnt/disk2. Stores can ask for one of the two.
  # A new disk is an empty directory. It is removed from this list only when no partition is on it.
  disks: ""
  # Zone this node is in (datacentre, availability zone): the copies of a partition go to different ones, as far as
  # there are any. Letters, digits, '.', '_', '-'. May be changed with a restart. Give all nodes a zone, or none.
  zone: ""
  # Rack of the zone: copies in one zone go to different racks.
  rack: ""

cluster:
  # All nodes of the cluster, the same on each: node-1=10.0.0.1:7421/7420, node-2=10.0.0.2:7421/7420, ... -
  # name, host, Raft port, gRPC port. They keep the catalog together, and a majority must run. These are the first
  # nodes of the cluster: others are added with cluster.join. Hosts and ports may change: a node that has moved
  # informs the others. A host name must have an address before its node serves (Kubernetes:
  # publishNotReadyAddresses).
  # Empty: a node on its own. Name only this node if others are to join it later; with a certificate or cluster.id,
  # from its second start on.
  members: ""
  # To add this node to a running cluster: gRPC addresses of some of its nodes, 10.0.0.1:7420, 10.0.0.2:7420.
  # The others reach it at network.advertised_address and the ports below, unless cluster.members names it. It counts
  # only while the data directory is empty. Keep it: later starts take the node's own address from the same keys.
  # All addresses of a host name are asked.
  join: ""
  # Until when the nodes of cluster.members may found the cluster despite cluster.join, if they find none there: a time
  # such as 2027-03-10T12:00:00Z, or false. A file BOOTSTRAP in the data directory allows it too, once.
  bootstrap: false
  # Whether a single node, and the founders of a new cluster, activate the newest cluster version by themselves.
  # With false they stay at cluster version 0.7 until `tideline cluster finalize`, and can go back to that release.
  auto_finalize: true
  # UUID of the cluster this node must belong to. Empty: that of its certificate, or of the data directory. An empty
  # directory gets a new one; nodes with the same members create the same one. Set it to refuse data of another cluster, or if
  # another cluster has or had the same names and Raft addresses. A member that lost its disk and does not
  # find the others may need their id, which they log at each start.
  id: ""

network:
  # Address the ports below are opened on. For any other than loopback (0.0.0.0: all) a node needs
  # tls.directory, or security.mode: open. Write an IPv6 address without brackets;
  # clients get it with them: ::1 becomes [::1]:7420. The Raft port of a node on its own stays on loopback.
  bind_address: 127.0.0.1
  # Address that clients get from a node on its own. Set it if bind_address is 0.0.0.0. Empty: bind_address.
  # In a cluster, clients get the hosts in cluster.members.
  advertised_address: ""

security:
  # enforce: TLS on all ports, and callers must say who they are. open: plain text, and whoever reaches a port may
  # do everything. Empty: enforce if tls.directory is set; else open on loopback, and on any other
  # network.bind_address the node does not start. The same on all nodes. See docs/operating/security.md.
  # observe: with certificates, but clients without TLS, credentials or permissions are served and counted, until
  # `tideline access enforce`. It is for closing a cluster that has applications.
  mode: ""
  # How long a node that is not open keeps the files of its audit log, in audit/ of its data directory. At least 1d; 0: for ever.
  audit_keep_ms: 90d

logging:
  # How much the node tells on standard output: error, warn, info or debug. Empty: info, or what a file in
  # -Dlogback.configurationFile says. The levels of libraries stay as they are.
  level: "" # live
  # text, or json for one object a line; docs/operating/tracing.md lists its fields. A file in
  # -Dlogback.configurationFile overrides it.
  format: text

slow_log:
  # A read that takes so long is recorded for `tideline slow` and the console. 0 records every read.
  read_ms: 200ms # live
  # The same for a write.
  write_ms: 500ms # live

health:
  # Background work that keeps failing for so long is a problem. So is a restore in place that takes no step for so long;
  # below 10s, one that runs may be reported.
  patience_ms: 30s # live

tls:
  # This node's folder as `tideline certs create` makes it, for example certs/nodes/node-1: its certificate
  # (tls.crt), its key (tls.key), the CAs that it trusts (ca.crt) and master.key. Relative to the working directory.
  directory: ""
  # Whether to accept a certificate that all nodes share, from `tideline certs create --shared`.
  shared_certificate: false
  # A folder with tls.crt and tls.key from a public CA, for phones and browsers. Clients get that certificate if
  # they call the node by one of its host names.
  public_directory: ""
  # How often the node looks for new files in these folders. It takes them without a restart, if they are in order.
  reload_ms: 30s

grpc:
  # Port for clients; in a cluster the one that cluster.members gives this node. On a node on its own 0 takes
  # a free one, named in the log and in the ready file.
  port: 7420
  # Ping a connection that has been silent for this long, to detect vanished clients.
  keepalive_time_ms: 60s
  # Close a connection if a ping is not answered in this time.
  keepalive_timeout_ms: 20s
  # Close a connection whose client pings more often than this.
  keepalive_permitted_ms: 10s
  # Calls one connection may have in flight; more wait in the client, without an error. At least 500:
  # a Java client opens up to 500 tails on a connection. A Multiplex stream carries as many calls.
  calls_per_connection_max: 1000
  # Longest a call waits for a partition, whatever its deadline. Far longer than an election, so only
  # hanging calls end.
  wait_ms_max: 30s # live
  # How long calls in flight may take to end when the node stops.
  stop_grace_ms: 10s

raft:
  # Port for other nodes; in a cluster the one that cluster.members gives this node. On a node on its own 0
  # takes a free one.
  port: 7421
  # How long a follower waits for its leader before it stands for election. Shorter replaces a dead leader
  # sooner; longer tolerates pauses of JVM and disk. With lease_reads it must be the same on every node:
  # stop all of them to change either, or LEASE reads may be stale meanwhile.
  election_timeout_ms: 5s
  # Whether leaders may answer reads of consistency LEASE by their clock, without asking the others: true or
  # false, the same on every node. Such a read may be stale if the clocks of two nodes differ by more than a
  # fifth in how fast they run, or if a virtual machine is suspended. Without it they are LINEARIZABLE.
  lease_reads: false

reads:
  # How old the answer to a read of consistency SESSION may be. A replica that may be further behind asks
  # its leader. 0: each read asks the leader.
  session_staleness_ms: 10s
  # Whether sync, list, history, feed and search use leases, which saves them a round trip between regions: true or
  # false. It needs raft.lease_reads. Edits, erasure and repair stay linearizable.
  by_lease: false

http:
  # Port for calls by HTTP (docs/coding/http.md), the console (/console/), metrics (/metrics) and health (/health/live,
  # /health/ready). 0 takes a free one.
  port: 7422
  # Other sites whose pages may call this node, separated by commas, as in "https://chat.example.org,
  # http://localhost:3000"; "*" for all. Requests from the pages of all others are refused.
  origins: "" # live

tablestore:
  # Port for programs that use a Tablestore SDK (docs/start/tablestore.md), usually 7423. Empty for none; 0 takes a
  # free one. It has the address and the certificates of http.port, shares memory.http_bytes with it, and takes
  # half of its connections.
  port: ""
  # Raises limits.message_bytes_max for SDK-made tables. 0: to 3MiB, unless you changed that.
  row_bytes_max: 0

limits:
  # Largest encoded message, 1KiB to 3MiB. Large messages make large pages, batches and log entries.
  message_bytes_max: 1MiB
  # Longest a search may take, because it holds a thread that others wait for. grpc.wait_ms_max limits it too.
  search_ms_max: 10s # live

memory:
  # All off-heap memory together; 0 = automatic: as much as -Xmx, at most a quarter of the machine and half
  # of what the heap leaves, but at least 128 MiB.
  off_heap_bytes: 0
  # Memtables of all partitions; when full, writes are refused until one is flushed. 0 = automatic: half
  # of off_heap_bytes.
  memtable_pool_bytes: 0
  # Decompressed blocks of all partitions, with indexes and filters of their tables. 0 = automatic: a
  # quarter of off_heap_bytes.
  block_cache_bytes: 0
  # Buffers of connections. 0 = automatic: a quarter of off_heap_bytes.
  network_bytes: 0
  # Heap for requests and replies of calls in flight; when full, calls are refused, large ones first. Open
  # tails may hold twice as much beside it. 0 = automatic: an eighth of -Xmx.
  call_bytes: 0
  # Heap for writes on their way through the log; when full, writes are refused. 0 = automatic: an eighth
  # of -Xmx. Acknowledged ones that wait for this node's slower disk may hold as much beside it.
  write_bytes: 0
  # Heap of the HTTP port: half for connections, half for their calls and tails (docs/coding/http.md#limits). 0 =
  # automatic: a quarter of -Xmx.
  http_bytes: 0
  # Search indexes take up to 32 MiB of heap for writes that wait, and a twentieth of -Xmx for buffers (docs/internals/indexes.md).

engine:
  # A memtable of this size is flushed. Larger ones make fewer, larger files; at most half of the pool. 0 =
  # automatic: a quarter of the pool, at most 128 MiB.
  memtable_bytes: 0
  # Uncompressed size of a block: what one read of a cold row brings in. Larger compresses better.
  block_bytes: 16KiB
  # Bits per timeline in the filter that skips files without the timeline. 12 fail in 1 of 300.
  filter_bits_per_key: 12
  # none, lz4 (fast) or zstd (smaller). For new blocks; old ones stay as they are.
  compression: lz4
  # Files of similar size that are merged into one. More: less writing, more files to look at per read.
  runs_per_tier: 8
  # Threads that merge files, for all partitions together.
  compaction_threads: 1
  # Bytes a second that all merges together write, so that they leave room for reads and the log. Flushes
  # are not limited.
  compaction_bytes_per_second: 256MiB # live
  # Files whose entries are all older than this are rewritten once, in large zstd blocks: smaller, but slower
  # for reads of one entry. For stores whose entries stay (no TTL, or more than 32 days). 0: never.
  cold_after_ms: 0
  # How often each file is verified against its checksums. This finds damage in unread files while there is
  # an intact copy. 0: never.
  scrub_period_ms: 7d # live
  # Bytes a second this may read, for all partitions together. 0 = automatic: what each disk needs for the
  # period, from 16 to 64 MiB.
  scrub_bytes_per_second: 0 # live

log:
  # Size of one file of the shared log; files are reserved in advance and deleted when flushed.
  segment_bytes: 64MiB
  # Size of the log above which writes are refused; at least 4 segments. A partition that holds back
  # 1/16 to 1/8 of it is flushed, even without writes, which limits the time of a restart. At least 3/16 of it is
  # kept for nodes that were away. Nodes that need older entries copy whole tables.
  backlog_bytes_max: 2GiB

disk:
  # Writes are refused when less than this is free, so that flushes and merges can still free space. If
  # partitions/ is a separate disk, this much is kept free there, too.
  # Trims, deletions, recalls and erasures go on down to a quarter of it, or to 64 MiB if that is less.
  reserve_bytes: 256MiB

partition:
  # A partition with more than this in its files is split in two, while it serves. 0: never.
  split_bytes: 8GiB # live
  # A partition with more load than this for some seconds is split, and its parts are led by different nodes.
  # The unit is a small entry written in a second; a read counts as four or more. 0: never.
  split_load: 20000 # live
  # A single timeline cannot be split. If it gets more entries a second than this, the rest is refused, and clients
  # send it again later: so it cannot take all that a node can do. 0: no limit.
  timeline_entries_max: 20000 # live
  # Writes with wide guards, JSON paths or large values may take so much of a partition's time, because its reads and
  # other writes wait meanwhile. Beyond that they wait for their turn, or are refused and sent again. 100: no limit.
  costly_writes_percent: 20 # live
  # Neighbouring partitions that were made by splits, and have their copies on the same nodes, are merged when both
  # have had little data and hardly any load for so long, for example 1h. 0: never.
  merge_after_ms: 0 # live
  # When a node has been silent for so long, the copies it has are made on other nodes. 0: never.
  replace_after_ms: 5m # live

backup:
  # Where scheduled backups and the archive of the log go: a folder on this node, or s3://BUCKET/PREFIX. Each
  # cluster needs one of its own (docs/operating/backups.md).
  target: "" # live
  # How often the cluster is backed up to the target; at least 1m. 0: only on request.
  interval_ms: 24h # live
  # Scheduled backups start at this time of day, in UTC, and every interval from there.
  start_time: "00:00" # live
  # After each scheduled backup, those that are older than this are deleted. 0: they are kept for ever.
  keep_ms: 14d # live
  # So many of the newest backups stay, whatever their age.
  keep_count: 3 # live
  # How fast a backup copies tables, on all nodes together. 0: only nodes that take writes are limited, each to 64MiB a second.
  bytes_per_second: 0 # live
  # Whether the log is copied to the target too, so that any time between backups can be restored.
  archive: true # live
  # At least so often. The loss of the whole cluster costs the writes since the last copy.
  archive_interval_ms: 60s # live
  # A file from `tideline backup keygen`. With it, new targets are encrypted. Keep a copy elsewhere: without the
  # key, nobody can read the backups.
  key_file: "" # live
  # The S3 server, for example https://s3.eu-central-1.amazonaws.com. Needed for s3:// targets.
  s3_endpoint: "" # live
  s3_region: us-east-1 # live
  # path: requests go to HOST/BUCKET. virtual: to BUCKET.HOST, which Alibaba OSS requires.
  s3_addressing: path # live
  # keys: the file, variables or instance role below. web_identity: AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE.
  # container: the agent that AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or _FULL_URI names (ECS, EKS Pod Identity).
  s3_credentials_provider: keys # live
  # Needed for web_identity, for example https://sts.eu-central-1.amazonaws.com.
  s3_sts_endpoint: "" # live
  # A file in the format of ~/.aws/credentials, read for each request (section default or AWS_PROFILE). Empty:
  # AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY of the environment.
  s3_credentials_file: "" # live
  # Whether a node without credentials asks the machine's metadata service for those of its EC2 role.
  s3_instance_role: false # live
  # A PEM file with the certificates of a private CA, which replace the JVM's for S3 and STS. Empty: the JVM's.
  s3_ca_file: "" # live
  # URL of a proxy for S3 and STS, such as http://proxy.example:3128; https:// uses TLS. Empty: none, whatever the environment says.
  s3_proxy: "" # live
  # Id, alias or ARN of the KMS key with which the server encrypts new objects (SSE-KMS). Empty: the bucket's default.
  s3_kms_key_id: "" # live
  # A request is repeated if the server is silent for so long. An upload also gets this time for each MiB.
  s3_timeout_ms: 30000 # live

store:
  # Recalled, replaced, deleted, trimmed and expired data leaves this node's disks within this time. Twice in it, the
  # node rewrites the files that hold any, so a shorter time costs more writes. 0: only as compactions happen to.
  reclaim_within_ms: 7d # live
  # The same for the cold files of stores with --cold-after.
  reclaim_cold_within_ms: 90d # live
  # How long a dropped store keeps its data and its name. 'tideline store recover' brings it back meanwhile.
  drop_grace_ms: 3d # live
