// A Kafka Streams application with exactly_once_v2.
//
//   java JoinAndCount BOOTSTRAP classic|streams STATE_DIRECTORY
//
// Joins the topics `orders` and `payments` by key into `paid`. Counts the joined records for each
// order value and second into `counts`, whose keys are VALUE@WINDOW_START. Every update is emitted.

import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.TimeWindows;

public final class JoinAndCount {
  public static void main(String[] words) {
    Duration second = Duration.ofSeconds(1), grace = Duration.ofHours(1);
    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, String> paid =
        builder.<String, String>stream("orders").join(builder.<String, String>stream("payments"),
            (order, payment)
                -> order + "+" + payment,
            JoinWindows.ofTimeDifferenceAndGrace(second, grace));
    paid.to("paid");
    paid.groupBy((key, value) -> value.substring(0, value.indexOf('+')))
        .windowedBy(TimeWindows.ofSizeAndGrace(second, grace))
        .count()
        .toStream()
        .map((key, count) -> KeyValue.pair(key.key() + "@" + key.window().start(), "" + count))
        .to("counts");

    Properties config = new Properties();
    config.put("application.id", "join-and-count");
    config.put("bootstrap.servers", words[0]);
    config.put("group.protocol", words[1]);
    config.put("state.dir", words[2]);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("replication.factor", 3);
    config.put("statestore.cache.max.bytes", 0);
    // A streams group has these settings on the broker.
    if (words[1].equals("classic")) {
      config.put("session.timeout.ms", 4000);
      config.put("heartbeat.interval.ms", 300);
    }
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    KafkaStreams streams = new KafkaStreams(builder.build(), config);
    streams.setStateListener((now, before) -> {
      System.out.println(now);
      if (now == KafkaStreams.State.ERROR)
        Runtime.getRuntime().halt(1);
    });
    streams.start();
  }
}
