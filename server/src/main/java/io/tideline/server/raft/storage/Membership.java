package io.tideline.server.raft.storage;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.replica.GroupMembers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Who is in a group, as bytes: the payload of configuration entries in the log, and what the engine
 * stores beside its applied position.
 *
 * <p>A member is named by its node's id, wherever the node is, and by its incarnation: one that
 * left the group and returns is another member, which has promised nothing. JRaft's names have a
 * place for an address, of which the host is the id and the port always 0.
 *
 * <p>Format, version 1: {@code version u8}, then the four lists; a list is a varint count and that
 * many length-prefixed ASCII strings {@code nodeId:0:incarnation}.
 *
 * @param peers voters
 * @param learners members without a vote
 * @param oldPeers voters before the change, while a joint change is under way; else empty
 * @param oldLearners learners before that change
 */
public record Membership(
    List<PeerId> peers, List<PeerId> learners, List<PeerId> oldPeers, List<PeerId> oldLearners) {

  private static final int VERSION = 1;

  public Membership {
    peers = List.copyOf(peers);
    learners = List.copyOf(learners);
    oldPeers = List.copyOf(oldPeers);
    oldLearners = List.copyOf(oldLearners);
  }

  public static Membership of(LogEntry entry) {
    return new Membership(
        orEmpty(entry.getPeers()),
        orEmpty(entry.getLearners()),
        orEmpty(entry.getOldPeers()),
        orEmpty(entry.getOldLearners()));
  }

  public static Membership of(ConfigurationEntry entry) {
    return new Membership(
        entry.getConf().getPeers(),
        List.copyOf(entry.getConf().getLearners()),
        entry.getOldConf().getPeers(),
        List.copyOf(entry.getOldConf().getLearners()));
  }

  public static Membership of(SnapshotMeta meta) throws FormatException {
    return new Membership(
        parse(meta.getPeersList()),
        parse(meta.getLearnersList()),
        parse(meta.getOldPeersList()),
        parse(meta.getOldLearnersList()));
  }

  /** A node as a member of a group in which it has not been before. */
  public static PeerId first(String nodeId) {
    return new PeerId(nodeId, 0, GroupMembers.FIRST_INCARNATION);
  }

  public static PeerId peer(GroupMembers.Name member) {
    return new PeerId(member.nodeId(), 0, member.incarnation());
  }

  /** Those among some members that have a name, or are earlier incarnations of its node. */
  public static List<PeerId> upTo(GroupMembers.Name name, Collection<PeerId> members) {
    return members.stream()
        .filter(one -> one.getIp().equals(name.nodeId()) && one.getIdx() <= name.incarnation())
        .toList();
  }

  public static Membership decode(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version != VERSION) {
      throw new FormatException(
          "membership version "
              + version
              + " is of another program, this one reads "
              + VERSION
              + ": use the program that wrote the data, or start in an empty directory");
    }
    Membership membership = new Membership(read(in), read(in), read(in), read(in));
    in.expectEnd();
    return membership;
  }

  public byte[] encode() {
    BinaryWriter out = new BinaryWriter().putByte(VERSION);
    write(out, peers);
    write(out, learners);
    write(out, oldPeers);
    write(out, oldLearners);
    return out.toByteArray();
  }

  /** Fills a log entry of type configuration. */
  void copyTo(LogEntry entry) {
    entry.setPeers(peers);
    entry.setLearners(learners);
    entry.setOldPeers(oldPeers);
    entry.setOldLearners(oldLearners);
  }

  ConfigurationEntry toConfigurationEntry(LogId id) {
    return new ConfigurationEntry(
        id, new Configuration(peers, learners), new Configuration(oldPeers, oldLearners));
  }

  SnapshotMeta toSnapshotMeta(long index, long term) {
    SnapshotMeta.Builder meta =
        SnapshotMeta.newBuilder().setLastIncludedIndex(index).setLastIncludedTerm(term);
    peers.forEach(peer -> meta.addPeers(peer.toString()));
    learners.forEach(peer -> meta.addLearners(peer.toString()));
    oldPeers.forEach(peer -> meta.addOldPeers(peer.toString()));
    oldLearners.forEach(peer -> meta.addOldLearners(peer.toString()));
    return meta.build();
  }

  private static void write(BinaryWriter out, List<PeerId> list) {
    out.putLength(list.size());
    for (PeerId peer : list) {
      out.putBytes(peer.toString().getBytes(StandardCharsets.US_ASCII));
    }
  }

  private static List<PeerId> read(BinaryReader in) throws FormatException {
    int count = in.readLength();
    List<String> names = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      names.add(new String(in.readBytes(), StandardCharsets.US_ASCII));
    }
    return parse(names);
  }

  private static List<PeerId> parse(Collection<String> names) throws FormatException {
    List<PeerId> parsed = new ArrayList<>(names.size());
    for (String name : names) {
      PeerId peer = new PeerId();
      if (!peer.parse(name)) {
        throw new FormatException("\"" + name + "\" is not a member's name");
      }
      parsed.add(peer);
    }
    return parsed;
  }

  private static List<PeerId> orEmpty(@Nullable List<PeerId> list) {
    return list == null ? List.of() : list;
  }
}
