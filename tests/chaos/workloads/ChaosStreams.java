// The application of the "streams" workload: two instances of Kafka Streams, of which one keeps
// restarting. It runs until its stdin closes.
//
//   java ChaosStreams.java RUN_DIRECTORY BOOTSTRAP INPUT OUTPUT

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Repartitioned;
import org.apache.kafka.streams.processor.StreamPartitioner;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

public final class ChaosStreams {
  private static final int KEYS_AT_A_TIME = 60, VERSIONS_PER_KEY = 10; // as in kafka_clients.py
  private static final int KAFKA_ERROR_STATUS = 3;
  private static final int MEMBERSHIP_SECONDS = 15, MAX_START_SECONDS = 120;
  private static final String STORE = "counts";

  // Counts the records of each key. A record's id implies its count, so a store that has missed or
  // repeated an update turns the record into a corrupt one, which the checker reports.
  private static final class Count extends ContextualFixedKeyProcessor<String, String, String> {
    @Override
    public void process(FixedKeyRecord<String, String> record) {
      KeyValueStore<String, Long> counts = context().getStateStore(STORE);
      long count = Optional.ofNullable(counts.get(record.key())).orElse(0L);
      counts.put(record.key(), count + 1 == VERSIONS_PER_KEY ? null : count + 1);
      long id = Long.parseLong(new String(record.headers().lastHeader("id").value(), UTF_8));
      long expected = (int) id / KEYS_AT_A_TIME % VERSIONS_PER_KEY;
      context().forward(count == expected
              ? record
              : record.withValue("the store counted " + count + " instead of " + expected));
    }
  }

  private static Topology topology(String input, String output, CompletableFuture<Void> working) {
    // Each record keeps its partition, and therefore its order.
    StreamPartitioner<String, String> byKey =
        (topic, key, value, partitions) -> Optional.of(Set.of(Integer.parseInt(key) % partitions));
    StreamsBuilder builder = new StreamsBuilder();
    builder.addStateStore(Stores.keyValueStoreBuilder(
        Stores.inMemoryKeyValueStore(STORE), Serdes.String(), Serdes.Long()));
    builder.<String, String>stream(input)
        .repartition(Repartitioned.streamPartitioner(byKey).withName("keys"))
        .processValues(Count::new, STORE)
        .peek((key, value) -> working.complete(null))
        .to(output, Produced.streamPartitioner(byKey));
    return builder.build();
  }

  // Completes `working` when a task with a store has processed a record. Those start last.
  private static KafkaStreams start(
      String[] words, String instance, CompletableFuture<Void> working) throws Exception {
    Properties config = new Properties();
    Path login = Path.of(words[0], "clients", "client.properties"); // of a secured cluster
    if (Files.exists(login))
      config.load(new StringReader(Files.readString(login)));
    config.put("bootstrap.servers", words[1]);
    config.put("application.id", words[3]);
    config.put("client.id", instance);
    config.put("state.dir", Path.of(words[0], "streams", instance).toString());
    config.put("group.protocol", "streams");
    if (instance.equals("instance-1"))
      config.put("group.instance.id", instance);
    config.put("processing.guarantee", "exactly_once_v2");
    // By default it works for 100 ms between commits, which take seconds on a busy machine.
    config.put("commit.interval.ms", 1000);
    config.put("replication.factor", 3);
    config.put("topic.segment.bytes", 1 << 20);
    // The check of a mirror must know of every deletion of records, so Streams deletes none.
    config.put("repartition.purge.interval.ms", Long.MAX_VALUE);
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    config.put("reconnect.backoff.max.ms", 500);
    config.put("retry.backoff.max.ms", 300);
    config.put("metadata.max.age.ms", 2000);
    config.put("socket.connection.setup.timeout.ms", 3000);
    KafkaStreams streams = new KafkaStreams(topology(words[2], words[3], working), config);
    streams.setStateListener((now, before) -> System.err.println(instance + " is " + now));
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(KAFKA_ERROR_STATUS);
      return null;
    });
    streams.start();
    return streams;
  }

  public static void main(String[] words) throws Exception {
    CompletableFuture<Void> stopping = new CompletableFuture<>();
    Thread input = new Thread(() -> {
      new Scanner(System.in).hasNext();
      stopping.complete(null);
    });
    input.setDaemon(true);
    input.start();
    try (KafkaStreams first = start(words, "instance-1", new CompletableFuture<>())) {
      while (!stopping.isDone()) {
        CompletableFuture<Void> working = new CompletableFuture<Void>().completeOnTimeout(
            null, MAX_START_SECONDS, TimeUnit.SECONDS);
        try (KafkaStreams second = start(words, "instance-2", working)) {
          // On a busy machine, an instance that left after a fixed time would only hold up tasks.
          var later = CompletableFuture.delayedExecutor(MEMBERSHIP_SECONDS, TimeUnit.SECONDS);
          CompletableFuture.anyOf(stopping, working.thenRunAsync(() -> {}, later)).join();
        }
      }
    }
  }
}
