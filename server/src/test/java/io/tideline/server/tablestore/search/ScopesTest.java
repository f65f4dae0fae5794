package io.tideline.server.tablestore.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.internal.tablestore.KeyColumn;
import io.tideline.proto.internal.tablestore.TableDefinition;
import io.tideline.proto.internal.tablestore.TableMeta;
import io.tideline.proto.v1.BoolQuery;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchScope;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.TermsQuery;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Value;
import io.tideline.server.tablestore.table.Definitions;
import io.tideline.server.tablestore.table.Table;
import org.junit.jupiter.api.Test;

final class ScopesTest {

  private static final Query ROOM = term(0, Value.newBuilder().setStringValue("hall"));
  private static final Query FLOOR = term(1, Value.newBuilder().setInt64Value(3));

  @Test
  void requiredTermsOnLeadingColumnsAreTheScope() {
    TimelineId.Builder timeline = TimelineId.newBuilder();
    timeline.addFieldsBuilder().setStringValue("hall");
    assertThat(scope(BoolQuery.newBuilder().addMust(ROOM)).getPrefix()).isEqualTo(timeline.build());

    timeline.addFieldsBuilder().setInt64Value(3);
    assertThat(
            scope(BoolQuery.newBuilder().addFilter(FLOOR).addMust(ROOM))
                .getTimelines()
                .getTimelinesList())
        .containsExactly(timeline.build());
  }

  @Test
  void otherTermsLeaveTheWholeStore() {
    assertThat(scope(BoolQuery.newBuilder().addMust(FLOOR).addShould(ROOM).addMustNot(ROOM)))
        .isEqualTo(SearchScope.getDefaultInstance());
  }

  private static SearchScope scope(BoolQuery.Builder bool) {
    TableMeta.Builder meta = TableMeta.newBuilder().setTable("rooms");
    meta.addPrimaryKeyBuilder().setName("room").setType(KeyColumn.Type.STRING);
    meta.addPrimaryKeyBuilder().setName("floor").setType(KeyColumn.Type.INTEGER);
    TableDefinition definition =
        TableDefinition.newBuilder().setKind(TableDefinition.Kind.ROWS).setMeta(meta).build();
    Store store =
        Store.newBuilder().addAllIdentifierSchema(Definitions.identifier(definition)).build();
    return Scopes.of(new Table(store, definition), Query.newBuilder().setBool(bool).build());
  }

  private static Query term(int column, Value.Builder value) {
    return Query.newBuilder()
        .setTerms(
            TermsQuery.newBuilder().setField(IndexFields.ofIdentifier(column)).addValues(value))
        .build();
  }
}
