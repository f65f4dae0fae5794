package io.tideline.server.tablestore.search;

import io.tideline.proto.internal.tablestore.SearchQuery;
import io.tideline.proto.v1.GeoBoxQuery;
import io.tideline.proto.v1.GeoDistanceQuery;
import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.GeoPolygonQuery;
import io.tideline.proto.v1.Query;
import io.tideline.server.tablestore.wire.OtsException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The queries for places. */
final class GeoQueries {

  /** The service's limit, and more than lies between any two places. */
  private static final double METERS_MAX = 40_000_000;

  private static final String DEGREES = " *+([-+]?\\d{1,3}(?:\\.\\d{0,64})?(?:[eE]-?\\d{1,3})?) *+";
  private static final Pattern POINT = Pattern.compile(DEGREES + "," + DEGREES);

  private GeoQueries() {}

  static Query box(SearchIndex index, SearchQuery.GeoBox box) {
    GeoPoint northWest = point(box.getTopLeft());
    GeoPoint southEast = point(box.getBottomRight());
    return Query.newBuilder()
        .setGeoBox(
            GeoBoxQuery.newBuilder()
                .setField(index.field(box.getField()).getName())
                .setSouthWest(northWest.toBuilder().setLatitude(southEast.getLatitude()))
                .setNorthEast(southEast.toBuilder().setLatitude(northWest.getLatitude())))
        .build();
  }

  static Query distance(SearchIndex index, SearchQuery.GeoDistance near) {
    return Query.newBuilder()
        .setGeoDistance(
            GeoDistanceQuery.newBuilder()
                .setField(index.field(near.getField()).getName())
                .setCenter(point(near.getCenter()))
                .setMeters(Math.min(near.getMeters(), METERS_MAX)))
        .build();
  }

  static Query polygon(SearchIndex index, SearchQuery.GeoPolygon polygon) {
    return Query.newBuilder()
        .setGeoPolygon(
            GeoPolygonQuery.newBuilder()
                .setField(index.field(polygon.getField()).getName())
                .addAllCorners(polygon.getCornersList().stream().map(GeoQueries::point).toList()))
        .build();
  }

  private static GeoPoint point(String text) {
    Matcher degrees = POINT.matcher(text);
    if (!degrees.matches()) {
      throw OtsException.invalid("Invalid point: '" + text + "'. Write it as latitude,longitude.");
    }
    return GeoPoint.newBuilder()
        .setLatitude(Double.parseDouble(degrees.group(1)))
        .setLongitude(Double.parseDouble(degrees.group(2)))
        .build();
  }
}
