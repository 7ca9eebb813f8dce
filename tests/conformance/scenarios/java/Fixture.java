// Clients, topics and assertions for the scenarios. Every scenario has topics and groups of its
// own.

import java.time.Duration;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

class Fixture {
  static final String BOOTSTRAP = System.getenv("BOOTSTRAP");
  static final Duration PATIENCE = Duration.ofSeconds(60), POLL = Duration.ofMillis(100);
  static final Admin admin = Admin.create(settings());

  interface Action {
    void run() throws Exception;
  }

  static Map<String, Object> settings(Object... pairs) {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", BOOTSTRAP));
    for (int i = 0; i < pairs.length; i += 2) settings.put((String) pairs[i], pairs[i + 1]);
    return settings;
  }

  static String unique(String prefix) {
    return prefix + "-" + UUID.randomUUID().toString().substring(0, 8);
  }

  static String topic(int partitions, String... configs) throws Exception {
    return create(unique("topic"), partitions, configs);
  }

  // Returns when every partition's leader serves it.
  static String create(String name, int partitions, String... configs) throws Exception {
    Map<String, String> values = new HashMap<>();
    for (int i = 0; i < configs.length; i += 2) values.put(configs[i], configs[i + 1]);
    admin.createTopics(List.of(new NewTopic(name, partitions, (short) 3).configs(values)))
        .all()
        .get();
    for (int index = 0; index < partitions; index++) {
      var partition = new TopicPartition(name, index);
      until("the topic has leaders", () -> offset(partition, OffsetSpec.latest()) == 0);
    }
    return name;
  }

  static TopicPartition first(String topic) {
    return new TopicPartition(topic, 0);
  }

  static long offset(TopicPartition partition, OffsetSpec spec) throws Exception {
    return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
  }

  static TopicDescription describe(String topic) throws Exception {
    return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
  }

  static Config configOf(ConfigResource resource) throws Exception {
    return admin.describeConfigs(List.of(resource)).all().get().get(resource);
  }

  static void alter(ConfigResource resource, AlterConfigOp.OpType operation, String key,
      String value) throws Exception {
    var change = new AlterConfigOp(new ConfigEntry(key, value), operation);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
  }

  static void set(ConfigResource.Type type, String name, String key, String value)
      throws Exception {
    var resource = new ConfigResource(type, name);
    alter(resource, AlterConfigOp.OpType.SET, key, value);
    until(key + " is set", () -> value.equals(configOf(resource).get(key).value()));
  }

  static KafkaProducer<String, String> producer(Object... pairs) {
    return new KafkaProducer<>(settings(pairs), new StringSerializer(), new StringSerializer());
  }

  static KafkaConsumer<String, String> consumer(Object... pairs) {
    var settings = settings(pairs);
    settings.putIfAbsent("auto.offset.reset", "earliest");
    settings.putIfAbsent("enable.auto.commit", false);
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  // Sends the values to the partitions in turn, each with itself as the key.
  static void send(String topic, int partitions, List<String> values) throws Exception {
    try (var producer = producer()) {
      var sent = IntStream.range(0, values.size())
                     .mapToObj(i
                         -> producer.send(new ProducerRecord<>(
                             topic, i % partitions, values.get(i), values.get(i))))
                     .toList();
      for (var one : sent) one.get();
    }
  }

  static String filled(int count) throws Exception {
    String topic = topic(1);
    send(topic, 1, numbers(0, count));
    return topic;
  }

  static List<ConsumerRecord<String, String>> poll(Consumer<String, String> consumer, int count) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (records.size() < count) {
      check(System.nanoTime() < deadline, "only " + records.size() + " of " + count + " records");
      consumer.poll(POLL).forEach(records::add);
    }
    return records;
  }

  static List<ConsumerRecord<String, String>> read(String topic, int count, Object... pairs) {
    try (var consumer = consumer(pairs)) {
      consumer.assign(consumer.partitionsFor(topic)
              .stream()
              .map(info -> new TopicPartition(topic, info.partition()))
              .toList());
      return poll(consumer, count);
    }
  }

  static List<String> values(List<ConsumerRecord<String, String>> records) {
    return records.stream().map(ConsumerRecord::value).toList();
  }

  static List<String> sorted(Collection<String> values) {
    return values.stream().sorted().toList();
  }

  static void check(boolean condition, String otherwise) {
    if (!condition)
      throw new AssertionError(otherwise);
  }

  static void equal(Object expected, Object found) {
    check(Objects.equals(expected, found), "expected " + expected + ", found " + found);
  }

  // The exception may also be a cause of the one that is thrown.
  static void fails(Class<? extends Exception> expected, Action action) {
    try {
      action.run();
    } catch (Exception error) {
      for (Throwable cause = error; cause != null; cause = cause.getCause()) {
        if (expected.isInstance(cause))
          return;
      }
      throw new AssertionError("expected " + expected.getSimpleName(), error);
    }
    throw new AssertionError("expected " + expected.getSimpleName() + ", but it succeeded");
  }

  // An exception counts as false: brokers learn of a change at different times.
  static void until(String what, Callable<Boolean> condition) throws InterruptedException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    Exception last = null;
    while (System.nanoTime() < deadline) {
      try {
        if (condition.call())
          return;
      } catch (Exception error) {
        last = error;
      }
      Thread.sleep(POLL.toMillis());
    }
    throw new AssertionError("not within " + PATIENCE.toSeconds() + " s: " + what, last);
  }
}
