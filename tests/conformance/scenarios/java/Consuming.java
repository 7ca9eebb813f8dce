import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;

final class Consuming extends Fixture {
  public static void offsetsByTime() throws Exception {
    var partition = first(topic(1));
    try (var producer = producer()) {
      for (long time : new long[] {100, 300, 900, 500})
        producer.send(new ProducerRecord<>(partition.topic(), 0, time, "k", "v"));
    }
    List<Long> found = new ArrayList<>();
    for (var spec : List.of(OffsetSpec.forTimestamp(0), OffsetSpec.forTimestamp(101),
             OffsetSpec.forTimestamp(400), OffsetSpec.forTimestamp(901), OffsetSpec.maxTimestamp(),
             OffsetSpec.earliest(), OffsetSpec.earliestLocal(), OffsetSpec.latestTiered()))
      found.add(offset(partition, spec));
    equal(List.of(0L, 1L, 2L, -1L, 2L, 0L, 0L, -1L), found);
  }

  public static void offsetResetByDuration() throws Exception {
    String topic = topic(1);
    try (var producer = producer()) {
      producer.send(new ProducerRecord<>(topic, 0, 1000L, "k", "old"));
      producer.send(new ProducerRecord<>(topic, "k", "new"));
    }
    equal(List.of("new"),
        values(read(topic, 1, "auto.offset.reset", "by_duration:" + Duration.ofHours(1))));
  }

  public static void seekAndOutOfRange(String protocol) throws Exception {
    var partition = first(filled(10));
    try (var consumer = consumer("group.protocol", protocol, "auto.offset.reset", "none")) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 7);
      equal(numbers(7, 10), values(poll(consumer, 3)));
      consumer.seek(partition, 11);
      fails(OffsetOutOfRangeException.class, () -> poll(consumer, 1));
    }
  }

  public static void batchLargerThanTheFetchLimit() throws Exception {
    String topic = topic(1);
    send(topic, 1, List.of("v".repeat(100_000), "w"));
    equal(2, read(topic, 2, "fetch.max.bytes", 100, "max.partition.fetch.bytes", 100).size());
  }

  public static void fetchSessionOverManyPartitions() throws Exception {
    String topic = topic(12);
    try (var consumer = consumer("group.id", unique("group"))) {
      consumer.subscribe(List.of(topic));
      for (int round = 0; round < 3; round++) {
        var sent = numbers(round * 12, round * 12 + 12);
        send(topic, 12, sent);
        equal(sorted(sent), sorted(values(poll(consumer, 12))));
      }
    }
  }

  public static void fetchFromFollower() throws Exception {
    String topic = filled(10);
    var partition = describe(topic).partitions().get(0);
    var follower = partition.replicas()
                       .stream()
                       .filter(node -> node.id() != partition.leader().id())
                       .findAny()
                       .get();
    try (var consumer = consumer("client.rack", follower.rack())) {
      consumer.assign(List.of(first(topic)));
      equal(numbers(0, 10), values(poll(consumer, 10)));
      equal(List.of(follower.id()),
          consumer.metrics()
              .values()
              .stream()
              .filter(metric -> metric.metricName().name().equals("preferred-read-replica"))
              .map(metric -> metric.metricValue())
              .distinct()
              .toList());
    }
  }

  public static void deleteRecords() throws Exception {
    var partition = first(filled(10));
    var deleted = admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(4)));
    equal(4L, deleted.lowWatermarks().get(partition).get().lowWatermark());
    equal(numbers(4, 10), values(read(partition.topic(), 6)));
    fails(org.apache.kafka.common.errors.OffsetOutOfRangeException.class,
        () -> admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(11))).all().get());
  }

  public static void compaction() throws Exception {
    String topic = topic(
        1, "cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0.01");
    try (var producer = producer()) {
      numbers(0, 20).forEach(value -> producer.send(new ProducerRecord<>(topic, "key", value)));
      until("only the key's last value remains", () -> {
        producer.send(new ProducerRecord<>(topic, "other", "rolls the segment")).get();
        Thread.sleep(500);
        return read(topic, 1).get(0).value().equals("19");
      });
    }
  }
}
