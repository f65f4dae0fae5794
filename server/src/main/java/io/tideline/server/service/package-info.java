/**
 * The gRPC services of a node. They check requests, route them to partitions, compose replies and
 * return all errors in one form. They use no JRaft types, and the layers below use no request
 * types.
 *
 * <p>Each sub-package may use only those before it: {@code error}, {@code call}, {@code rpc},
 * {@code validate}, {@code routing}, {@code read}, {@code write}, {@code records}, {@code tail},
 * {@code search}, {@code admin}, {@code user}. This package wires them.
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
