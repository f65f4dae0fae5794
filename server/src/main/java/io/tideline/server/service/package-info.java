/**
 * The gRPC services of a node. They check requests, route them to partitions, compose replies and
 * return all errors in one form.
 *
 * <p>A call passes through, in this order: {@link io.tideline.server.service.AccessGuard} (who
 * calls), {@link io.tideline.server.service.CallRunner} (memory budget, parsing, deadline, metrics,
 * errors), a validator (every limit, before anything is written), a service class (routing and
 * composition). The packages {@code command} and {@code replica} use no request types. This package
 * uses no JRaft types.
 *
 * <p>Start reading at {@link io.tideline.server.service.GrpcServices}, which binds all methods,
 * then {@link io.tideline.server.service.Limits} and {@link
 * io.tideline.server.service.ErrorMapper}.
 */
@NullMarked
package io.tideline.server.service;

import org.jspecify.annotations.NullMarked;
