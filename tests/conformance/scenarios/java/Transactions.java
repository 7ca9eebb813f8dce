import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.*;

final class Transactions extends Fixture {
  // Leaves the transaction open.
  static KafkaProducer<String, String> begin(String id, String topic, String value, int timeoutMs)
      throws Exception {
    var producer = producer("transactional.id", id, "transaction.timeout.ms", timeoutMs);
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, value)).get();
    return producer;
  }

  static KafkaProducer<String, String> begin(String id, String topic, String value)
      throws Exception {
    return begin(id, topic, value, 120_000);
  }

  private static List<String> committed(String topic, int count) {
    return values(read(topic, count, "isolation.level", "read_committed"));
  }

  private static TransactionDescription described(String id) throws Exception {
    return admin.describeTransactions(List.of(id)).description(id).get();
  }

  public static void commitAndAbort() throws Exception {
    String topic = topic(1);
    try (var producer = begin(unique("txn"), topic, "aborted")) {
      producer.abortTransaction();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "committed"));
      producer.commitTransaction();
    }
    equal(List.of("committed"), committed(topic, 1));
    equal(List.of("aborted", "committed"), values(read(topic, 2)));
  }

  public static void openTransactionHoldsTheLastStableOffset() throws Exception {
    String topic = topic(1);
    try (var producer = begin(unique("txn"), topic, "open");
        var reader = consumer("isolation.level", "read_committed")) {
      send(topic, 1, List.of("later"));
      equal(Map.of(first(topic), 0L), reader.endOffsets(List.of(first(topic))));
      producer.commitTransaction();
      equal(List.of("open", "later"), committed(topic, 2));
    }
  }

  public static void newProducerFencesTheOld() throws Exception {
    String topic = topic(1), id = unique("txn");
    try (var old = begin(id, topic, "old"); var successor = begin(id, topic, "new")) {
      fails(ProducerFencedException.class, old::commitTransaction);
      successor.commitTransaction();
    }
    equal(List.of("new"), committed(topic, 1));
  }

  public static void transactionTimeout() throws Exception {
    String topic = topic(1), id = unique("txn");
    try (var producer = begin(id, topic, "late", 5000)) {
      until("it is aborted", () -> described(id).state() == TransactionState.COMPLETE_ABORT);
      fails(KafkaException.class, producer::commitTransaction);
    }
    send(topic, 1, List.of("after"));
    equal(List.of("after"), committed(topic, 1));
  }

  public static void describeListAndFenceTransactions() throws Exception {
    String topic = topic(1), id = unique("txn");
    try (var producer = begin(id, topic, "open")) {
      var description = described(id);
      equal(TransactionState.ONGOING, description.state());
      equal(Set.of(first(topic)), description.topicPartitions());
      var options = new ListTransactionsOptions().filterOnTransactionalIdPattern(id);
      equal(List.of(new TransactionListing(id, description.producerId(), TransactionState.ONGOING)),
          List.copyOf(admin.listTransactions(options).all().get()));
      var producers =
          admin.describeProducers(List.of(first(topic))).partitionResult(first(topic)).get();
      equal(OptionalLong.of(0), producers.activeProducers().get(0).currentTransactionStartOffset());
      admin.fenceProducers(List.of(id)).all().get();
      fails(ProducerFencedException.class, producer::commitTransaction);
    }
    fails(TransactionalIdNotFoundException.class, () -> described(unique("absent")));
  }

  public static void offsetsInTransactions(String protocol) throws Exception {
    String input = filled(5), output = topic(1), group = unique("group");
    try (var consumer = consumer("group.id", group, "group.protocol", protocol);
        var producer = begin(unique("txn"), output, "aborted")) {
      consumer.subscribe(List.of(input));
      poll(consumer, 5);
      producer.sendOffsetsToTransaction(
          Map.of(first(input), new OffsetAndMetadata(2)), consumer.groupMetadata());
      producer.abortTransaction();
      equal(null, consumer.committed(Set.of(first(input))).get(first(input)));
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(
          Map.of(first(input), new OffsetAndMetadata(5)), consumer.groupMetadata());
      producer.commitTransaction();
      equal(5L, consumer.committed(Set.of(first(input))).get(first(input)).offset());
    }
  }

  public static void formerMemberCannotCommitInATransaction(String protocol) throws Exception {
    String topic = filled(1), group = unique("group");
    ConsumerGroupMetadata former;
    try (var consumer = consumer("group.id", group, "group.protocol", protocol)) {
      consumer.subscribe(List.of(topic));
      poll(consumer, 1);
      former = consumer.groupMetadata();
    }
    try (var producer = begin(unique("txn"), topic, "v")) {
      fails(CommitFailedException.class,
          ()
              -> producer.sendOffsetsToTransaction(
                  Map.of(first(topic), new OffsetAndMetadata(1)), former));
    }
  }
}
