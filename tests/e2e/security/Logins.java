// For each file of client properties: produces to the topic of that name for a time that spans
// several sessions, reads the records back, and prints what happened.
//
//   java Logins.java MILLISECONDS TOPIC.properties...

import java.io.FileReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public final class Logins {
  private static String exercise(Properties config, String topic, long milliseconds)
      throws Exception {
    int sent = 0;
    double renewals;
    try (var producer =
             new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      long until = 0;
      do {
        producer.send(new ProducerRecord<>(topic, 0, null, "record")).get();
        if (sent++ == 0)
          until = System.currentTimeMillis() + milliseconds;
        Thread.sleep(50);
      } while (System.currentTimeMillis() < until);
      renewals =
          producer.metrics()
              .entrySet()
              .stream()
              .filter(metric -> metric.getKey().name().equals("successful-reauthentication-total"))
              .mapToDouble(metric -> (double) metric.getValue().metricValue())
              .sum();
    } catch (ExecutionException error) {
      return error.getCause().getClass().getSimpleName();
    }
    try (var consumer =
             new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      var partitions = List.of(new TopicPartition(topic, 0));
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      for (int read = 0; read < sent;) read += consumer.poll(Duration.ofMillis(100)).count();
    }
    return renewals > 0 ? "read all, re-authenticated" : "read all";
  }

  public static void main(String[] words) throws Exception {
    for (String file : List.of(words).subList(1, words.length)) {
      Properties config = new Properties();
      try (var reader = new FileReader(file)) {
        config.load(reader);
      }
      String topic = Path.of(file).getFileName().toString().replace(".properties", "");
      System.out.println(topic + ": " + exercise(config, topic, Long.parseLong(words[0])));
    }
  }
}
