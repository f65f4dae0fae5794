/**
 * {@code tideline bench peers}: the same load against Tideline, Redis Streams, PostgreSQL, MongoDB,
 * Cassandra and another build of Tideline. {@code Contest} gives each {@code Contender} its turns,
 * {@code Load} makes the calls of a {@code Workload}, and {@code Rows} says what every reply must
 * hold. Only a {@code Peer} and its contender know a system.
 */
@NullMarked
package io.tideline.lab.bench.peers;

import org.jspecify.annotations.NullMarked;
