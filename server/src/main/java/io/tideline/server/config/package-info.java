/**
 * A node's configuration: the table of keys, the sources of values, and the memory plan.
 *
 * <p>Values come from the defaults, the YAML file, the environment and the command line. Later
 * sources override earlier ones. Start reading at {@link io.tideline.server.config.ConfigKey}, the
 * table, then {@link io.tideline.server.config.NodeConfig}.
 *
 * <h2>Environment variables</h2>
 *
 * <p>An unknown or invalid {@code TIDELINE_} variable stops a node only in the sections cluster,
 * disk, engine, grpc, http, limits, log, memory, network, node, partition, raft, reads, security,
 * store and tls. That list never grows. In other sections, such as backup, the node ignores it, and
 * its log and {@code doctor} warn. Only an invalid {@code backup.keep_ms}, {@code
 * backup.keep_count} or {@code backup.key_file} stops it, because their defaults could cost
 * backups. A valid value under a setting's name always applies.
 */
@NullMarked
package io.tideline.server.config;

import org.jspecify.annotations.NullMarked;
