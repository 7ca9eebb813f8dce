// Counts page views by the user's region, in windows of one minute.
//
//   java ViewsByRegion.java BOOTSTRAP STATE_DIRECTORY INSTANCE_NAME [CLIENT_PROPERTIES]
//
//   page-views       key: user           value: page
//   users            key: user           value: region (compacted)
//   views-by-region  key: REGION@MINUTE  value: the count so far (compacted)

import java.io.FileReader;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.TimeWindows;

public final class ViewsByRegion {
  static Topology topology() {
    StreamsBuilder builder = new StreamsBuilder();
    // The names become part of the internal topics' names, which then survive changes to this code.
    KTable<String, String> regions = builder.table("users", Materialized.as("regions"));
    KStream<String, String> views = builder.stream("page-views");
    // An inner join would drop the views of unknown users.
    views.leftJoin(regions, (page, region) -> Objects.requireNonNullElse(region, "unknown"))
        .groupBy((user, region) -> region, Grouped.as("by-region"))
        // A view counts in the window of its own timestamp, if it is at most 10 minutes late.
        .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), Duration.ofMinutes(10)))
        .count(Materialized.as("counts"))
        .toStream((window, count) -> window.key() + "@" + window.window().startTime())
        .mapValues(count -> Long.toString(count))
        .to("views-by-region");
    return builder.build();
  }

  public static void main(String[] arguments) throws InterruptedException, IOException {
    Properties config = new Properties();
    if (arguments.length > 3) {
      config.load(new FileReader(arguments[3])); // TLS and SASL settings
    }
    config.put(StreamsConfig.APPLICATION_ID_CONFIG, "activity");
    config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, arguments[0]);
    config.put(StreamsConfig.STATE_DIR_CONFIG, arguments[1]);
    // Without this, a crash can count a view twice.
    config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    config.put(StreamsConfig.REPLICATION_FACTOR_CONFIG, 3);
    config.put(StreamsConfig.topicPrefix("min.insync.replicas"), 2);
    config.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    config.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    // A static member gets its tasks back after a restart, without waiting for a session timeout.
    config.put(StreamsConfig.mainConsumerPrefix("group.instance.id"), arguments[2]);

    KafkaStreams streams = new KafkaStreams(topology(), config);
    CountDownLatch failed = new CountDownLatch(1);
    streams.setStateListener((state, previous) -> {
      if (state == KafkaStreams.State.ERROR) {
        failed.countDown();
      }
    });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
    failed.await();
    System.exit(1);
  }
}
