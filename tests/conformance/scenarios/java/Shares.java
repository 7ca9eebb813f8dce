import static org.apache.kafka.clients.consumer.AcknowledgeType.*;

import java.util.*;
import java.util.function.Function;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.StringDeserializer;

final class Shares extends Fixture {
  // A new share group that starts at the earliest offset.
  static String group(String... pairs) throws Exception {
    String group = unique("share");
    set(ConfigResource.Type.GROUP, group, "share.auto.offset.reset", "earliest");
    for (int i = 0; i < pairs.length; i += 2)
      set(ConfigResource.Type.GROUP, group, pairs[i], pairs[i + 1]);
    return group;
  }

  private static KafkaShareConsumer<String, String> join(
      String group, String topic, Object... pairs) {
    var settings = settings(pairs);
    settings.put("group.id", group);
    settings.putIfAbsent("share.acknowledgement.mode", "explicit");
    var consumer =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  // The first poll that returns records, which are not yet acknowledged.
  private static ConsumerRecords<String, String> next(ShareConsumer<String, String> consumer) {
    for (long end = System.nanoTime() + PATIENCE.toNanos(); System.nanoTime() < end;) {
      var records = consumer.poll(POLL);
      if (!records.isEmpty())
        return records;
    }
    throw new AssertionError("no records");
  }

  // Acknowledges at least `count` deliveries, and returns them as VALUE@DELIVERY_COUNT.
  private static List<String> take(ShareConsumer<String, String> consumer, int count,
      Function<String, AcknowledgeType> decision) {
    List<String> taken = new ArrayList<>();
    while (taken.size() < count) {
      for (var record : next(consumer)) {
        taken.add(record.value() + "@" + record.deliveryCount().get());
        consumer.acknowledge(record, decision.apply(taken.get(taken.size() - 1)));
      }
      consumer.commitSync().values().forEach(error -> equal(Optional.empty(), error));
    }
    return taken;
  }

  private static List<String> accept(ShareConsumer<String, String> consumer, int count) {
    return take(consumer, count, delivery -> ACCEPT);
  }

  // Nothing else is waiting if a new record is the next to arrive.
  private static void drained(ShareConsumer<String, String> consumer, String topic)
      throws Exception {
    send(topic, 1, List.of("last"));
    equal(List.of("last@1"), accept(consumer, 1));
  }

  private static ShareGroupDescription described(String group) throws Exception {
    return admin.describeShareGroups(List.of(group)).all().get().get(group);
  }

  private static SharePartitionOffsetInfo start(String group, String topic) throws Exception {
    return admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
        .partitionsToOffsetInfo(group)
        .get()
        .get(first(topic));
  }

  public static void acceptReleaseAndReject() throws Exception {
    String topic = filled(3);
    try (var consumer = join(group(), topic)) {
      var decisions = Map.of("0@1", ACCEPT, "1@1", RELEASE, "2@1", REJECT, "1@2", ACCEPT);
      equal(List.of("0@1", "1@1", "1@2", "2@1"), sorted(take(consumer, 4, decisions::get)));
      drained(consumer, topic);
    }
  }

  public static void implicitAcknowledgement() throws Exception {
    String topic = filled(1), group = group();
    try (var consumer = join(group, topic, "share.acknowledgement.mode", "implicit")) {
      next(consumer);
      send(topic, 1, List.of("second"));
      equal("second", next(consumer).iterator().next().value());
      consumer.commitSync();
    }
    try (var consumer = join(group, topic)) {
      drained(consumer, topic);
    }
  }

  public static void deliveryLimit() throws Exception {
    String topic = filled(1);
    try (var consumer = join(group(), topic)) {
      equal(List.of("0@1", "0@2", "0@3", "0@4", "0@5"), take(consumer, 5, delivery -> RELEASE));
      drained(consumer, topic);
    }
  }

  public static void closingReleasesRecords() throws Exception {
    String topic = filled(1), group = group();
    try (var consumer = join(group, topic)) {
      next(consumer);
    }
    try (var consumer = join(group, topic)) {
      equal(List.of("0@2"), accept(consumer, 1));
    }
  }

  public static void expiredLockPassesTheRecordOn() throws Exception {
    String topic = filled(1), group = group("share.record.lock.duration.ms", "3000");
    try (var slow = join(group, topic); var other = join(group, topic)) {
      var record = next(slow).iterator().next();
      equal(Optional.of(3000), slow.acquisitionLockTimeoutMs());
      // The slow consumer's own prefetch may take the second delivery.
      check(next(other).iterator().next().deliveryCount().get() >= 2, "not a second delivery");
      slow.acknowledge(record, ACCEPT);
      var error = slow.commitSync().values().iterator().next().orElse(null);
      check(error instanceof InvalidRecordStateException, "the late accept gave " + error);
    }
  }

  public static void renewalKeepsTheLock() throws Exception {
    String topic = filled(1), group = group("share.record.lock.duration.ms", "5000");
    try (var consumer = join(group, topic)) {
      for (int second = 0; second < 7; second++) {
        equal(List.of("0@1"), take(consumer, 1, delivery -> RENEW));
        Thread.sleep(1000);
      }
      equal(List.of("0@1"), accept(consumer, 1));
      drained(consumer, topic);
    }
  }

  public static void membersShareOnePartition() throws Exception {
    String topic = filled(12), group = group("share.record.lock.duration.ms", "60000");
    Object[] limit = {"share.acquire.mode", "record_limit", "max.poll.records", 3};
    try (var one = join(group, topic, limit); var two = join(group, topic, limit)) {
      List<String> values = new ArrayList<>();
      next(one).forEach(record -> values.add(record.value()));
      next(two).forEach(record -> values.add(record.value()));
      // The first consumer may have prefetched three more.
      check(values.equals(numbers(0, 6)) || values.equals(List.of("0", "1", "2", "6", "7", "8")),
          "received " + values);
    }
  }

  public static void startsAtTheLatestOffsetByDefault() throws Exception {
    String topic = filled(3);
    try (var consumer = join(unique("share"), topic, "share.acknowledgement.mode", "implicit")) {
      until("a new record arrives", () -> {
        send(topic, 1, List.of("new"));
        var records = consumer.poll(POLL.multipliedBy(10));
        records.forEach(record -> equal("new", record.value()));
        return !records.isEmpty();
      });
    }
  }

  public static void readCommitted() throws Exception {
    String topic = topic(1);
    try (var producer = Transactions.begin(unique("txn"), topic, "aborted")) {
      producer.abortTransaction();
    }
    try (var producer = Transactions.begin(unique("txn"), topic, "committed")) {
      producer.commitTransaction();
    }
    try (var consumer = join(group("share.isolation.level", "read_committed"), topic)) {
      equal(List.of("committed@1"), accept(consumer, 1));
      drained(consumer, topic);
    }
  }

  public static void deletedRecordsAreSkipped() throws Exception {
    String topic = filled(4);
    admin.deleteRecords(Map.of(first(topic), RecordsToDelete.beforeOffset(2))).all().get();
    try (var consumer = join(group(), topic)) {
      equal(List.of("2@1", "3@1"), accept(consumer, 2));
    }
  }

  public static void describeListAndDeleteShareGroup() throws Exception {
    String topic = filled(1), group = group();
    try (var consumer = join(group, topic, "client.id", "worker")) {
      accept(consumer, 1);
      equal(GroupState.STABLE, described(group).groupState());
      var only = described(group).members().iterator().next();
      equal(List.of("worker", Set.of(first(topic))),
          List.of(only.clientId(), only.assignment().topicPartitions()));
      var listed = admin.listGroups(ListGroupsOptions.forShareGroups()).all().get();
      check(listed.stream().anyMatch(g -> g.groupId().equals(group)), "the group is not listed");
      fails(
          GroupNotEmptyException.class, () -> admin.deleteShareGroups(List.of(group)).all().get());
      fails(GroupNotEmptyException.class,
          () -> admin.alterShareGroupOffsets(group, Map.of(first(topic), 0L)).all().get());
    }
    until("the group is empty", () -> described(group).groupState() == GroupState.EMPTY);
    admin.deleteShareGroups(List.of(group)).all().get();
    fails(GroupIdNotFoundException.class, () -> described(group));
  }

  public static void shareGroupOffsets() throws Exception {
    String topic = filled(4), group = group();
    try (var consumer = join(group, topic)) {
      accept(consumer, 4);
    }
    until("the group is empty", () -> described(group).groupState() == GroupState.EMPTY);
    send(topic, 1, List.of("4"));
    until("the lag is 1", () -> start(group, topic).lag().equals(Optional.of(1L)));
    admin.alterShareGroupOffsets(group, Map.of(first(topic), 3L)).all().get();
    equal(3L, start(group, topic).startOffset());
    try (var consumer = join(group, topic)) {
      equal(List.of("3@1", "4@1"), accept(consumer, 2));
    }
    until("the group is empty", () -> described(group).groupState() == GroupState.EMPTY);
    admin.deleteShareGroupOffsets(group, Set.of(topic)).all().get();
    equal(null, start(group, topic));
  }

  public static void groupIdOfAnotherType() throws Exception {
    String topic = topic(1), group = unique("group");
    try (var member = new Member(group, "classic", topic)) {
      Member.share(1, member);
      try (var consumer = join(group, topic)) {
        fails(GroupIdNotFoundException.class, () -> next(consumer));
      }
    }
  }
}
