import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.record.TimestampType;

final class Producing extends Fixture {
  public static void everyCodec() throws Exception {
    String topic = topic(1);
    List<String> sent = new ArrayList<>();
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      try (var producer = producer("compression.type", codec)) {
        for (String number : numbers(0, 20)) {
          sent.add(codec.repeat(50) + number);
          producer.send(new ProducerRecord<>(topic, sent.get(sent.size() - 1)));
        }
      }
    }
    equal(sent, values(read(topic, sent.size())));
  }

  public static void recompressionByTheBroker() throws Exception {
    String topic = topic(1, "compression.type", "zstd");
    try (var producer = producer("compression.type", "gzip")) {
      numbers(0, 50).forEach(value -> producer.send(new ProducerRecord<>(topic, value)));
    }
    equal(numbers(0, 50), values(read(topic, 50)));
  }

  public static void everyAcksLevel() throws Exception {
    String topic = topic(1);
    for (String acks : List.of("all", "1", "0")) {
      try (var producer = producer("acks", acks, "enable.idempotence", false)) {
        producer.send(new ProducerRecord<>(topic, acks)).get();
      }
    }
    equal(List.of("all", "1", "0"), values(read(topic, 3)));
  }

  public static void pipelinedBatchesKeepTheirOrder() throws Exception {
    String topic = topic(1);
    try (var producer = producer("batch.size", 200, "linger.ms", 0)) {
      numbers(0, 2000).forEach(value -> producer.send(new ProducerRecord<>(topic, value)));
    }
    equal(numbers(0, 2000), values(read(topic, 2000)));
  }

  public static void headersAndTombstones() throws Exception {
    String topic = topic(1);
    var message = new ProducerRecord<String, String>(topic, 0, 1234L, "key", null);
    message.headers().add("a", new byte[] {1}).add("a", null).add("", new byte[0]);
    try (var producer = producer()) {
      producer.send(message).get();
    }
    var read = read(topic, 1).get(0);
    equal(message.headers(), read.headers());
    equal(Arrays.asList("key", null, 1234L),
        Arrays.asList(read.key(), read.value(), read.timestamp()));
  }

  public static void logAppendTime() throws Exception {
    String topic = topic(1, "message.timestamp.type", "LogAppendTime");
    long before = System.currentTimeMillis();
    try (var producer = producer()) {
      long stamped = producer.send(new ProducerRecord<>(topic, 0, 1L, "k", "v")).get().timestamp();
      check(stamped >= before, "stamped " + stamped);
      var read = read(topic, 1).get(0);
      equal(List.of(stamped, TimestampType.LOG_APPEND_TIME),
          List.of(read.timestamp(), read.timestampType()));
    }
  }

  public static void invalidRecordsAreRejected() throws Exception {
    String topic = topic(1, "max.message.bytes", "1000", "cleanup.policy", "compact",
        "message.timestamp.before.max.ms", "3600000");
    try (var producer = producer()) {
      fails(RecordTooLargeException.class,
          () -> producer.send(new ProducerRecord<>(topic, "k", "v".repeat(2000))).get());
      fails(InvalidRecordException.class,
          () -> producer.send(new ProducerRecord<>(topic, "no key")).get());
      fails(InvalidTimestampException.class,
          () -> producer.send(new ProducerRecord<>(topic, 0, 1L, "k", "old")).get());
      equal(0L, producer.send(new ProducerRecord<>(topic, "k", "v")).get().offset());
    }
  }

  public static void oversizedBatchesAreSplit() throws Exception {
    String topic = topic(1, "max.message.bytes", "3000");
    List<String> sent = numbers(0, 40).stream().map(number -> number + "v".repeat(500)).toList();
    try (var producer = producer("batch.size", 16384, "linger.ms", 200)) {
      sent.forEach(value -> producer.send(new ProducerRecord<>(topic, value)));
    }
    equal(sent, values(read(topic, sent.size())));
  }

  public static void automaticTopicCreation() throws Exception {
    String topic = unique("automatic");
    send(topic, 1, numbers(0, 3));
    equal(numbers(0, 3), values(read(topic, 3)));
  }

  public static void producerOutlivesItsTopic() throws Exception {
    String topic = topic(1);
    try (var producer = producer()) {
      equal(0L, producer.send(new ProducerRecord<>(topic, "old")).get().offset());
      admin.deleteTopics(List.of(topic)).all().get();
      until("the topic is gone", () -> !admin.listTopics().names().get().contains(topic));
      try {
        create(topic, 1);
      } catch (java.util.concurrent.ExecutionException error) {
        check(error.getCause() instanceof TopicExistsException, error.toString());
      }
      equal(0L, producer.send(new ProducerRecord<>(topic, "new")).get().offset());
    }
    equal(List.of("new"), values(read(topic, 1)));
  }

  private static Object[] login(String mechanism, String module, String user, String password) {
    return new Object[] {"bootstrap.servers", System.getenv("SASL_BOOTSTRAP"), "security.protocol",
        "SASL_PLAINTEXT", "sasl.mechanism", mechanism, "sasl.jaas.config",
        "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";".formatted(
            module, user, password)};
  }

  private static void logIn(String mechanism, String module, String variable) throws Exception {
    String topic = topic(1);
    String[] user = System.getenv(variable).split(":");
    try (var producer = producer(login(mechanism, module, user[0], user[1]))) {
      equal(0L, producer.send(new ProducerRecord<>(topic, "v")).get().offset());
    }
    try (var producer = producer(login(mechanism, module, user[0], "wrong"))) {
      fails(SaslAuthenticationException.class,
          () -> producer.send(new ProducerRecord<>(topic, "v")).get());
    }
  }

  public static void saslPlain() throws Exception {
    logIn("PLAIN", "plain.PlainLoginModule", "PLAIN_USER");
  }

  public static void saslScram() throws Exception {
    logIn("SCRAM-SHA-512", "scram.ScramLoginModule", "SCRAM_512_USER");
  }
}
