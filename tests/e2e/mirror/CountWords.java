// A Kafka Streams application with exactly_once_v2, a repartition topic and a changelog.
//
//   java CountWords BOOTSTRAP STATE_DIRECTORY
//
// Counts the values of `orders` by their text before the first `-`, and writes every update to
// `counts`. SIGTERM makes it commit and exit.

import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

public final class CountWords {
  public static void main(String[] words) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream("orders")
        .groupBy((key, value) -> value.substring(0, value.indexOf('-')))
        .count()
        .toStream()
        .mapValues(count -> "" + count)
        .to("counts");

    Properties config = new Properties();
    config.put("application.id", "count-words");
    config.put("bootstrap.servers", words[0]);
    config.put("state.dir", words[1]);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("transaction.timeout.ms", 60000);
    config.put("replication.factor", 2);
    config.put("statestore.cache.max.bytes", 0);
    // A purge could delete records of the repartition topic before they are copied.
    config.put("repartition.purge.interval.ms", Long.MAX_VALUE);
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    KafkaStreams streams = new KafkaStreams(builder.build(), config);
    streams.setStateListener((now, before) -> {
      System.out.println(now);
      if (now == KafkaStreams.State.ERROR)
        Runtime.getRuntime().halt(1);
    });
    sun.misc.Signal.handle(new sun.misc.Signal("TERM"), signal -> {
      streams.close();
      Runtime.getRuntime().halt(0);
    });
    streams.start();
  }
}
