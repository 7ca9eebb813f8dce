// Copies a topic exactly once with Apache Kafka's client, as copier.py describes.

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public final class Copier {
  private static final int PARTITIONS = 3, RECORDS_PER_TRANSACTION = 20, ABORT_EVERY = 5;

  public static void main(String[] words) {
    String bootstrap = words[0], input = words[1], output = words[2];
    var producer =
        new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap, "transactional.id", words[3]),
            new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    var consumer = new KafkaConsumer<>(
        Map.of("bootstrap.servers", bootstrap, "group.id", output, "enable.auto.commit", false,
            "isolation.level", "read_committed", "auto.offset.reset", "earliest",
            "session.timeout.ms", 4000, "heartbeat.interval.ms", 300, "fetch.max.wait.ms", 100,
            "max.poll.records", RECORDS_PER_TRANSACTION),
        new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(input));
    for (int number = 1;;) {
      ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
      if (records.isEmpty())
        continue;
      boolean committed = false;
      producer.beginTransaction();
      try {
        for (var record : records) {
          int partition = Integer.parseInt(record.key()) % PARTITIONS;
          producer.send(new ProducerRecord<>(output, partition, record.key(), record.value()));
        }
        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        producer.flush();
        System.out.println("written");
        if (number++ % ABORT_EVERY != 0) {
          producer.commitTransaction();
          committed = true;
        }
      } catch (KafkaException error) {
        error.printStackTrace(); // after a fatal error, the abort throws too
      }
      if (!committed) {
        producer.abortTransaction();
        for (var partition : records.partitions()) {
          consumer.seek(partition, records.records(partition).get(0).offset());
        }
      }
      System.out.println(committed ? "committed" : "aborted");
    }
  }
}
