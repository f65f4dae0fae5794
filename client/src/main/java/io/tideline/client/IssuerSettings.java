package io.tideline.client;

import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.PolicyRule;
import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.CreateIssuerRequest;
import io.tideline.proto.v1.IssuerKey;
import java.time.Duration;
import java.util.List;

/**
 * What a new issuer gets, or what changes of one. What is not set has its default, or stays. Nodes
 * check the ranges. Immutable.
 */
public final class IssuerSettings {

  private final AlterIssuerRequest wire;

  private IssuerSettings(AlterIssuerRequest wire) {
    this.wire = wire;
  }

  /** With nothing set. */
  public static Builder builder() {
    return new Builder();
  }

  CreateIssuerRequest toCreate(String name) {
    return CreateIssuerRequest.newBuilder()
        .setName(name)
        .addAllKeys(wire.getAddKeysList())
        .setTtlMaxMs(wire.getTtlMaxMs())
        .setPolicy(wire.getPolicy())
        .setLimits(wire.getLimits())
        .build();
  }

  AlterIssuerRequest toAlter(String name) {
    return wire.toBuilder().setName(name).build();
  }

  /** Collects the settings. Not thread-safe. */
  public static final class Builder {
    private final AlterIssuerRequest.Builder wire = AlterIssuerRequest.newBuilder();

    private Builder() {}

    /**
     * Adds a key. An issuer may have two, so that one can be replaced without a pause.
     *
     * @param id 1 to 32 letters, digits, '_' or '-'; tokens name the key as ISSUER.ID
     * @param publicPem EC P-256, as {@link IssuerKeyPair#publicPem} has it
     * @throws IllegalArgumentException if the text has a private key, which must not be sent
     */
    public Builder addKey(String id, String publicPem) {
      if (publicPem.contains("PRIVATE KEY")) {
        throw new IllegalArgumentException(
            "the text has a private key; give its public half ('openssl pkey -pubout')");
      }
      wire.addAddKeys(IssuerKey.newBuilder().setKeyId(id).setPublicKeyPem(publicPem));
      return this;
    }

    /**
     * Replaces the whole policy: at most 32 rules. By default users may read nothing. A {@link
     * io.tideline.client.access.Policy} can add receipts and actions.
     */
    public Builder policy(List<PolicyRule> rules) {
      wire.setPolicy(WireIssuers.toWire(rules));
      return this;
    }

    /**
     * Tokens that are valid for longer are refused, also those that were signed before. 1 second to
     * 30 days; 24 hours by default.
     */
    public Builder ttlMax(Duration ttlMax) {
      wire.setTtlMaxMs(Math.max(1, Limits.positive("ttlMax", ttlMax).toMillis()));
      return this;
    }

    /** Of each user on each node, 1 to 1,000,000; 20 by default. */
    public Builder callsPerSecond(int calls) {
      wire.getLimitsBuilder().setCallsPerSecond(calls);
      return this;
    }

    /** Calls that may come at once, likewise; 100 by default. */
    public Builder burst(int calls) {
      wire.getLimitsBuilder().setBurst(calls);
      return this;
    }

    /** Tails that may be open at the same time, likewise; 4 by default. */
    public Builder tails(int tails) {
      wire.getLimitsBuilder().setTails(tails);
      return this;
    }

    /**
     * Of requests and replies, of each user on each node; 1 KiB to 1 TiB, 1 MiB by default. A
     * larger call is served, and the next one waits for longer.
     */
    public Builder bytesPerSecond(long bytes) {
      wire.getLimitsBuilder().setBytesPerSecond(bytes);
      return this;
    }

    /** What was set so far. */
    public IssuerSettings build() {
      return new IssuerSettings(wire.build());
    }
  }
}
