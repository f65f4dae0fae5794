package io.tideline.client;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Who joins and who leaves a conversation. Immutable; build with {@link #builder}. */
public final class MemberChange {

  final List<String> joining;
  final List<String> leaving;
  final boolean withHistory;
  final Optional<Message> message;
  final Optional<String> requestId;

  private MemberChange(Builder builder) {
    this.joining = List.copyOf(builder.joining);
    this.leaving = List.copyOf(builder.leaving);
    this.withHistory = builder.withHistory;
    this.message = Optional.ofNullable(builder.message);
    this.requestId = Optional.ofNullable(builder.requestId);
  }

  public static Builder builder() {
    return new Builder();
  }

  @Override
  public String toString() {
    return "MemberChange[" + joining.size() + " join, " + leaving.size() + " leave]";
  }

  /** Collects a change. Not thread-safe. */
  public static final class Builder {
    private final Set<String> joining = new LinkedHashSet<>();
    private final Set<String> leaving = new LinkedHashSet<>();
    private boolean withHistory;
    private @Nullable Message message;
    private @Nullable String requestId;

    private Builder() {}

    /** They get all messages from now on. */
    public Builder join(Collection<String> users) {
      joining.addAll(users);
      return this;
    }

    public Builder join(String... users) {
      return join(List.of(users));
    }

    /** They get no later messages, and may still read those that they could. */
    public Builder leave(Collection<String> users) {
      leaving.addAll(users);
      return this;
    }

    public Builder leave(String... users) {
      return leave(List.of(users));
    }

    /** Those who join may also read and search all earlier messages, which are not delivered. */
    public Builder withHistory() {
      withHistory = true;
      return this;
    }

    /**
     * Such as "Ana joined": the first message of those who join, and the last of those who leave.
     * It is sent only if anything changes, and allows at most 1,000 users.
     */
    public Builder message(Message announcement) {
      message = announcement;
      return this;
    }

    /**
     * Names the change, so that a repetition within the dedup window gets the first answer and
     * undoes no later change. By default the client makes a key for its own retries.
     *
     * @param key 1 to 120 bytes
     */
    public Builder key(String key) {
      int size = Utf8.length(Utf8.requireWellFormed(key));
      if (size < 1 || size > MemberCalls.REQUEST_ID_BYTES_MAX) {
        throw new IllegalArgumentException(
            "a key of " + size + " bytes; give it 1.." + MemberCalls.REQUEST_ID_BYTES_MAX);
      }
      requestId = key;
      return this;
    }

    public MemberChange build() {
      if (joining.isEmpty() && leaving.isEmpty()) {
        throw new IllegalArgumentException("the change names no user; let one join or leave");
      }
      int count = joining.size() + leaving.size();
      if (message != null && count > MemberCalls.USERS_MAX) {
        throw new IllegalArgumentException(
            "a change with a message names "
                + count
                + " users; name at most "
                + MemberCalls.USERS_MAX
                + ", or send the message separately");
      }
      for (String user : leaving) {
        if (joining.contains(user)) {
          throw new IllegalArgumentException("user " + user + " both joins and leaves");
        }
      }
      return new MemberChange(this);
    }
  }
}
