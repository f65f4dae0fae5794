/**
 * Moves whole stores without loss: {@code store dump} and {@code store load}.
 *
 * <p>A {@link io.tideline.tools.dump.StoreSource} gives a store as a stream of {@link
 * io.tideline.tools.dump.StoreItem}s, and a {@link io.tideline.tools.dump.StoreSink} takes one.
 * Each is either a cluster or a dump file, whose format {@code docs/reference/dump-format.md}
 * describes. Start reading at {@code StoreItem}.
 *
 * <h2>Fields of a dump</h2>
 *
 * <p>Ids, counts, epochs, generations, retention limits and the revisions of meta are decimal
 * strings, because many JSON readers round large numbers. Fields that end in {@code _ms} are
 * numbers, with times from the Unix epoch. Bracketed fields are optional.
 *
 * <ul>
 *   <li><b>{@code store}:</b> {@code format}, {@code version}, {@code dump_time_ms}, {@code name},
 *       {@code store_id}, {@code create_time_ms}, {@code identifier_schema} ({@code name} and
 *       {@code type} of each field), [{@code prefix}], {@code options}
 *   <li><b>{@code head}:</b> {@code timeline}, {@code last_sequence_id}, {@code
 *       first_retained_sequence_id}, [{@code trimmed_through_sequence_id}], [{@code
 *       trimmed_until_time_ms}], {@code appended_count}, {@code epoch}, {@code
 *       last_append_time_ms}, [{@code skipped_ids}] ({@code after} and {@code through} of each
 *       range)
 *   <li><b>{@code entry}:</b> {@code timeline}, {@code sequence_id}, {@code append_time_ms},
 *       [{@code revision}], [{@code edit_sequence_id}], [{@code addition_sequence_ids}] (an id by
 *       field name), [{@code reaction_sequence_id}], [{@code ttl_ms}], [{@code recalled}], {@code
 *       fields}, [{@code earlier}] ({@code revision}, {@code edit_time_ms} and {@code fields} of
 *       each version). A CHANGE entry also has {@code change} ({@code updated}, {@code recalled} or
 *       {@code deleted}), {@code target_sequence_id} and [{@code target_expired}].
 *   <li><b>{@code meta}:</b> {@code timeline}, {@code revision}, {@code update_time_ms}, {@code
 *       fields}
 *   <li><b>{@code cursor}:</b> {@code timeline}, {@code reader}, {@code sequence_id}, {@code
 *       update_time_ms}
 *   <li><b>{@code ttl}:</b> {@code timeline}, {@code ttl_ms}, [{@code timer_ms}] and [{@code
 *       closed}] of a conversation
 *   <li><b>{@code reaction}:</b> {@code timeline}, {@code sequence_id}, {@code kind}, {@code user}
 *       (an array of one value), {@code time_ms}. A load counts them anew.
 *   <li><b>{@code needs_0.6}:</b> none. It precedes the first timer, disappearing message, hidden
 *       range, shared field, closing, edit history or reaction, which older programs and clusters
 *       refuse.
 *   <li><b>{@code needs_0.7}:</b> none. Likewise for rules, the ids of additions and reactions, and
 *       {@code tideline.member}.
 *   <li><b>{@code end}:</b> {@code sha256}, the SHA-256 of all bytes before this line, uncompressed
 * </ul>
 *
 * <p>The fields mean what they do in the protos. {@code options} has those of {@code StoreOptions},
 * except {@code loading}, {@code changes}, {@code delivery} and {@code delivery_id}. Constants are
 * in lower case without their prefix, such as {@code dense}. {@code annotations} is an object of
 * base64 strings, and {@code rules} is its protobuf in base64. An id without an {@code entry} line
 * is gone or was never given.
 *
 * <h2>A messenger in dumps</h2>
 *
 * <p>The annotation {@code tideline.had_delivery} lets {@code messenger create} take loaded stores
 * over. A dumped membership record may have the field {@code tideline.member}, an encoded {@code
 * MemberExtras} with granted history or a ban. The dump reads it from the conversation store, and
 * warns if it may not.
 *
 * <h2>Values</h2>
 *
 * <p>{@code timeline} and {@code prefix} are arrays of values, and {@code fields} is an object of
 * values:
 *
 * <ul>
 *   <li><b>String, bool, list of strings:</b> as in JSON
 *   <li><b>Int64:</b> {@code 5}; from 2^53 on, in either direction, {@code
 *       {"int64":"9007199254740993"}}
 *   <li><b>Double:</b> {@code {"double":1.5}}
 *   <li><b>Bytes:</b> {@code {"base64":"AQI="}}
 *   <li><b>Geo point:</b> {@code {"latitude":48.5,"longitude":-2.0}}
 *   <li><b>JSON:</b> its text as a string: {@code {"json":"[1.10,null]"}}
 * </ul>
 */
@NullMarked
package io.tideline.tools.dump;

import org.jspecify.annotations.NullMarked;
