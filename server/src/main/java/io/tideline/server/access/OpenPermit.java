package io.tideline.server.access;

import com.google.protobuf.Message;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Need;
import java.util.List;
import java.util.function.Supplier;

/** Allows everything and counts nothing. */
final class OpenPermit implements Permit {
  @Override
  public String callerName() {
    return Caller.ANONYMOUS;
  }

  @Override
  public List<Grant> grants() {
    return List.of();
  }

  @Override
  public boolean isOfANode() {
    return true;
  }

  @Override
  public void accept(Message request, int requestBytes) {}

  @Override
  public void accept(String store, Supplier<Message> request, int requestBytes) {}

  @Override
  public void requireStore(String store) {}

  @Override
  public void requireAlso(Need need, String store) {}

  @Override
  public boolean allows(Need need, String store) {
    return true;
  }

  @Override
  public void note(String name, String value) {}

  @Override
  public void answered(String code, long replyBytes) {}

  @Override
  public boolean takeAnotherCall() {
    return true;
  }

  @Override
  public Runnable takeTail() {
    return () -> {};
  }

  @Override
  public void requireBytes() {}

  @Override
  public void sent(long bytes) {}
}
