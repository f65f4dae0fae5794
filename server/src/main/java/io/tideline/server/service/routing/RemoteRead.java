package io.tideline.server.service.routing;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * How another node answers for timelines of any of its partitions, in one call.
 *
 * @param request for the timelines at these places
 * @param answers those of a reply, one for each place
 * @param isFailed whether an answer tells of a failure
 */
public record RemoteRead<R, T>(
    MethodDescriptor<?, R> method,
    Parser<R> parser,
    Function<List<Integer>, Message> request,
    Function<R, List<T>> answers,
    Predicate<T> isFailed) {}
