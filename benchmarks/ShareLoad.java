// The client of measure_share.py. One process serves both clusters, so it is equally warm for each.
// It reads commands from stdin:
//
//   fill BOOTSTRAP RECORDS BYTES        creates and fills the topic; prints "done"
//   consume BOOTSTRAP RECORDS MEMBERS   with a new group; prints "start", then "SECONDS REPEATS"

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class ShareLoad {
  private static final String TOPIC = "queue";
  private static final int PARTITIONS = 6;
  private static final long TIMEOUT_NS = 120_000_000_000L;
  private static final ExecutorService threads = Executors.newCachedThreadPool();
  private static int groups = 0;

  private static void waitUntil(String what, Callable<Boolean> condition) throws Exception {
    Exception last = null;
    for (long began = System.nanoTime(); System.nanoTime() - began < TIMEOUT_NS;
        Thread.sleep(100)) {
      try {
        if (condition.call())
          return;
      } catch (ExecutionException error) {
        last = error;
      }
    }
    throw new IllegalStateException("timed out: " + what, last);
  }

  private static void fill(String bootstrap, int records, int bytes) throws Exception {
    try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap))) {
      var topic =
          new NewTopic(TOPIC, PARTITIONS, (short) 3).configs(Map.of("min.insync.replicas", "2"));
      waitUntil("the topic is created", () -> {
        try {
          admin.createTopics(List.of(topic)).all().get();
        } catch (ExecutionException error) {
          if (!(error.getCause() instanceof TopicExistsException))
            throw error;
        }
        return true;
      });
    }
    byte[] value = new byte[bytes];
    new Random(1).nextBytes(value);
    var failure = new AtomicReference<Exception>();
    // One request in flight: a new partition can refuse the first batch and accept the second.
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "batch.size", 65536,
        "linger.ms", 50, "max.in.flight.requests.per.connection", 1);
    try (var producer =
             new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int i = 0; i < records; ++i) {
        producer.send(new ProducerRecord<byte[], byte[]>(TOPIC, i % PARTITIONS, null, value),
            (result, error) -> {
              if (error != null)
                failure.set(error);
            });
      }
    }
    if (failure.get() != null)
      throw failure.get();
    System.out.println("done");
  }

  private static boolean isAssigned(Admin admin, String group, int members) throws Exception {
    var description = admin.describeShareGroups(List.of(group)).all().get().get(group);
    Set<TopicPartition> assigned = new HashSet<>();
    for (var member : description.members()) {
      if (member.memberEpoch() != description.groupEpoch()
          || member.assignment().topicPartitions().isEmpty())
        return false;
      assigned.addAll(member.assignment().topicPartitions());
    }
    return description.members().size() == members && assigned.size() == PARTITIONS;
  }

  private static final class Tally {
    private final BitSet seen = new BitSet();
    final AtomicLong distinct = new AtomicLong(), repeats = new AtomicLong();

    void poll(KafkaShareConsumer<byte[], byte[]> consumer, long waitMs) {
      var records = consumer.poll(Duration.ofMillis(waitMs));
      int fresh = 0;
      synchronized (seen) {
        for (var record : records) {
          int index = (int) record.offset() * PARTITIONS + record.partition();
          if (!seen.get(index))
            ++fresh;
          seen.set(index);
        }
      }
      distinct.addAndGet(fresh);
      repeats.addAndGet(records.count() - fresh);
    }
  }

  private static void consume(String bootstrap, int records, int members) throws Exception {
    String group = "workers-" + ++groups;
    List<KafkaShareConsumer<byte[], byte[]>> consumers = new ArrayList<>();
    Tally tally = new Tally();
    try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap))) {
      var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
      var earliest = new ConfigEntry("share.auto.offset.reset", "earliest");
      admin
          .incrementalAlterConfigs(
              Map.of(resource, List.of(new AlterConfigOp(earliest, AlterConfigOp.OpType.SET))))
          .all()
          .get();
      for (int i = 0; i < members; ++i) {
        Map<String, Object> settings =
            Map.of("bootstrap.servers", bootstrap, "group.id", group, "enable.metrics.push", false);
        var consumer = new KafkaShareConsumer<>(
            settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(TOPIC));
        tally.poll(consumer, 0); // joins in the background, and fetches at most once
        consumers.add(consumer);
      }
      waitUntil("every member has its assignment", () -> isAssigned(admin, group, members));
    }
    System.out.println("start");
    long began = System.nanoTime();
    List<Callable<Void>> tasks = new ArrayList<>(), closings = new ArrayList<>();
    for (var consumer : consumers) {
      tasks.add(() -> {
        while (tally.distinct.get() < records) {
          if (System.nanoTime() - began > TIMEOUT_NS)
            throw new IllegalStateException("only " + tally.distinct + " records arrived");
          tally.poll(consumer, 10);
        }
        return null;
      });
      closings.add(() -> {
        consumer.close();
        return null;
      });
    }
    for (var task : threads.invokeAll(tasks)) task.get();
    System.out.println((System.nanoTime() - began) / 1e9 + " " + tally.repeats);
    for (var closing : threads.invokeAll(closings)) closing.get();
  }

  public static void main(String[] arguments) {
    try (var in = new BufferedReader(new InputStreamReader(System.in))) {
      for (String line; (line = in.readLine()) != null;) {
        String[] words = line.split(" ");
        if (words[0].equals("fill")) {
          fill(words[1], Integer.parseInt(words[2]), Integer.parseInt(words[3]));
        } else {
          consume(words[1], Integer.parseInt(words[2]), Integer.parseInt(words[3]));
        }
      }
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }
}
