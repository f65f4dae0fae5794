# The Cassandra of `tideline bench peers`: a node on loopback. Its ports, token and seeds are added at the end.
cluster_name: bench
num_tokens: 1
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
endpoint_snitch: SimpleSnitch
dynamic_snitch: false
listen_address: 127.0.0.1
rpc_address: 127.0.0.1

# A write is acknowledged when it is on disk. Each waits for that in a thread of its own.
commitlog_sync: group
commitlog_sync_group_window: 2ms
concurrent_writes: 256

# What Cassandra 5 recommends for new clusters, in its cassandra_latest.yaml.
storage_compatibility_mode: NONE
commitlog_disk_access_mode: auto
memtable_allocation_type: offheap_objects
memtable:
  configurations:
    trie:
      class_name: TrieMemtable
    default:
      inherits: trie
sstable:
  selected_format: bti
key_cache_size: 0MiB
trickle_fsync: true
default_compaction:
  class_name: UnifiedCompactionStrategy
  parameters:
    scaling_parameters: T4

# Tables are read without system calls.
disk_access_mode: mmap

# Large batches are meant, and a busy or halted node is not to give up calls.
batch_size_warn_threshold: 16MiB
batch_size_fail_threshold: 16MiB
unlogged_batch_across_partitions_warn_threshold: 1000
read_request_timeout: 60s
write_request_timeout: 60s
request_timeout: 60s
native_transport_timeout: 60s
slow_query_log_timeout: 0ms

