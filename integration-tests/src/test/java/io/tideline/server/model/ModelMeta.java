package io.tideline.server.model;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_META_ALREADY_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_META_NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.DeleteMetaRequest;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListMetaResponse;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.UpdateMetaRequest;
import io.tideline.server.model.Node.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Random changes of the meta of timelines, and looks at all of it. */
final class ModelMeta {

  private final Consumer<String> tell;
  private final LongSupplier now;

  /**
   * @param now the time that the servers' clocks show
   */
  ModelMeta(Consumer<String> tell, LongSupplier now) {
    this.tell = tell;
    this.now = now;
  }

  /**
   * Several changes of one meta, so that some are of one that was put where another was deleted.
   */
  void some(Node node, ModelStore store, ModelTimeline timeline, Message message, Random random) {
    for (int i = random.nextInt(5); i >= 0; i--) {
      switch (random.nextInt(4)) {
        case 0 -> put(node, store, timeline, message, random.nextInt(3) == 0);
        case 1 -> update(node, store, timeline, random);
        case 2 -> delete(node, store, timeline);
        default -> list(node, store, 1 + random.nextInt(10));
      }
    }
    GetMetaRequest request =
        GetMetaRequest.newBuilder().setStore(store.name()).setTimeline(timeline.id).build();
    var answer = Answer.of(() -> node.metas().getMeta(request));
    if (timeline.meta == null) {
      answer.refused(ERROR_REASON_META_NOT_FOUND);
    } else {
      assertThat(answer.due().getMeta()).isEqualTo(timeline.meta);
    }
  }

  private void put(
      Node node, ModelStore store, ModelTimeline timeline, Message fields, boolean mustNotExist) {
    tell.accept("put meta" + (mustNotExist ? " if there is none" : ""));
    PutMetaRequest request =
        PutMetaRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setFields(fields)
            .setMustNotExist(mustNotExist)
            .build();
    var answer = Answer.of(() -> node.metas().putMeta(request));
    Meta present = timeline.meta;
    if (present != null && mustNotExist) {
      answer.refused(ERROR_REASON_META_ALREADY_EXISTS);
      return;
    }
    long revision = answer.due().getRevision();
    if (present == null) {
      assertThat(revision)
          .as(
              "revision of what was put anew, where there were such up to %d",
              timeline.metaRevision)
          .isGreaterThan(timeline.metaRevision);
    } else {
      assertThat(revision).isEqualTo(present.getRevision() + 1);
    }
    changed(timeline, fields, revision);
  }

  private void changed(ModelTimeline timeline, Message fields, long revision) {
    timeline.metaRevision = revision;
    timeline.meta =
        Meta.newBuilder()
            .setTimeline(timeline.id)
            .setFields(fields)
            .setRevision(revision)
            .setUpdateTimeMs(now.getAsLong())
            .build();
  }

  private void update(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    UpdateMetaRequest.Builder request =
        UpdateMetaRequest.newBuilder().setStore(store.name()).setTimeline(timeline.id);
    Contents contents = new Contents(random);
    boolean plain = random.nextBoolean();
    Map<String, FieldOperation> operations = plain ? contents.assignments() : contents.operations();
    if (plain) {
      ModelUpdate.assign(operations, request::putSetFields, request::addRemoveFields);
    } else {
      request.putAllOperations(operations);
    }
    Meta present = timeline.meta;
    long revision = present == null ? 1 : present.getRevision();
    if (random.nextInt(3) == 0) {
      request.setExpectedRevision(revision - random.nextInt(2));
    }
    tell.accept("update meta " + operations);
    var answer = Answer.of(() -> node.metas().updateMeta(request.build()));
    if (present == null) {
      answer.refused(ERROR_REASON_META_NOT_FOUND);
      return;
    }
    if (request.hasExpectedRevision() && request.getExpectedRevision() != revision) {
      answer.refused(ERROR_REASON_CONDITION_FAILED);
      return;
    }
    ModelUpdate update = new ModelUpdate(present.getFields(), operations);
    if (update.isRefused(answer)) {
      return;
    }
    assertThat(answer.due().getValues()).as("values").isEqualTo(update.values());
    assertThat(answer.due().getRevision()).isEqualTo(revision + 1);
    changed(timeline, update.fields(), revision + 1);
  }

  private void delete(Node node, ModelStore store, ModelTimeline timeline) {
    tell.accept("delete meta");
    assertThat(
            node.metas()
                .deleteMeta(
                    DeleteMetaRequest.newBuilder()
                        .setStore(store.name())
                        .setTimeline(timeline.id)
                        .build())
                .getExisted())
        .isEqualTo(timeline.meta != null);
    timeline.meta = null;
  }

  private void list(Node node, ModelStore store, int limit) {
    tell.accept("list meta by " + limit);
    List<Meta> listed = new ArrayList<>();
    ListMetaRequest.Builder page =
        ListMetaRequest.newBuilder().setStore(store.name()).setLimit(limit);
    do {
      ListMetaResponse got = node.metas().listMeta(page.build());
      assertThat(got.getMetasCount()).isLessThanOrEqualTo(limit);
      listed.addAll(got.getMetasList());
      page.setPageToken(got.getNextPageToken());
    } while (!page.getPageToken().isEmpty());
    assertThat(listed)
        .isEqualTo(
            store.timelines().stream().map(one -> one.meta).filter(Objects::nonNull).toList());
  }
}
