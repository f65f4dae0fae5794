/**
 * The gRPC services of a node. They check requests, route them to partitions, compose replies and
 * return all errors in one form. They use no JRaft types, and the layers below use no request
 * types.
 *
 * <p>A sub-package uses none that is named after it. This package wires them.
 *
 * <pre>
 *   error, call, rpc          errors, the context of a call, guards and budgets
 *   validate, routing         limits; finding a partition, or the node that has it
 *   read, repair, write       timelines; repair makes a messenger's stores agree again
 *   multiplex, local          many calls on one stream; calls from within the process
 *   records, conversation     meta and cursors; lists and feeds
 *   tail, changes, delivery   streams; why a user does not see a message
 *   search, admin, monitor    indexes; stores and the cluster; what operators watch
 *   user                      holds end users to their policy
 *   messenger                 members, devices and their erasure
 * </pre>
 *
 * <p>A call passes through, in this order: {@link io.tideline.server.service.rpc.AccessGuard} (who
 * calls), {@link io.tideline.server.service.rpc.CallRunner} (memory budget, parsing, deadline,
 * metrics, errors), a validator (every limit, before anything is written), a handler (routing and
 * composition).
 *
 * <p>Start reading at {@link io.tideline.server.service.GrpcServices}, which wires all services.
 */
@NullMarked
package io.tideline.server.service;

import org.jspecify.annotations.NullMarked;
