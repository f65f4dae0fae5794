package com.alipay.sofa.jraft.util;

import com.lmax.disruptor.EventFactory;
import com.lmax.disruptor.WaitStrategy;
import com.lmax.disruptor.dsl.Disruptor;
import com.lmax.disruptor.dsl.ProducerType;
import io.tideline.server.raft.jraft.ParkingWait;
import java.util.Objects;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * Stands before JRaft's class of this name, as {@link NamedThreadFactory} does, so that each ring
 * gets a {@link ParkingWait}. It has the methods that JRaft calls.
 */
public final class DisruptorBuilder<T> {
  private @Nullable EventFactory<T> events;
  private @Nullable ThreadFactory threads;
  private ProducerType producers = ProducerType.MULTI;
  private int slots;

  private DisruptorBuilder() {}

  public static <T> DisruptorBuilder<T> newInstance() {
    return new DisruptorBuilder<>();
  }

  public DisruptorBuilder<T> setEventFactory(EventFactory<T> factory) {
    events = factory;
    return this;
  }

  public DisruptorBuilder<T> setRingBufferSize(int size) {
    slots = size;
    return this;
  }

  public DisruptorBuilder<T> setThreadFactory(ThreadFactory factory) {
    threads = factory;
    return this;
  }

  public DisruptorBuilder<T> setProducerType(ProducerType type) {
    producers = type;
    return this;
  }

  /** Without effect. No ring of JRaft handles the timeouts of a strategy. */
  public DisruptorBuilder<T> setWaitStrategy(WaitStrategy unused) {
    return this;
  }

  public Disruptor<T> build() {
    return new Disruptor<>(
        Objects.requireNonNull(events),
        slots,
        Objects.requireNonNull(threads),
        producers,
        new ParkingWait());
  }
}
