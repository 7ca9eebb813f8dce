// Runs two share consumers, as workercase.py describes: Worker BOOTSTRAP TOPIC GROUP. A third
// one, in the group GROUP-implicit, acknowledges implicitly and prints "implicit VALUE".

import java.io.FileReader;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Worker {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final long SLOW_MS = 4000;
  private static final Properties login = new Properties(); // of secure mode

  public static void main(String[] args) throws IOException {
    if (System.getenv("BARNABAS_JAVA_CONFIG") != null)
      login.load(new FileReader(System.getenv("BARNABAS_JAVA_CONFIG")));
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    new Thread(() -> work(consumer(args, args[2], "explicit", "record_limit"))).start();
    new Thread(() -> work(consumer(args, args[2], "explicit", "batch_optimized"))).start();
    var implicit = consumer(args, args[2] + "-implicit", "implicit", "batch_optimized");
    while (true) {
      for (var record : implicit.poll(POLL)) System.out.println("implicit " + record.value());
    }
  }

  private static KafkaShareConsumer<String, String> consumer(
      String[] args, String group, String acknowledgement, String acquisition) {
    Properties settings = new Properties();
    settings.putAll(login);
    settings.putAll(Map.of("bootstrap.servers", args[0], "group.id", group,
        "share.acknowledgement.mode", acknowledgement, "share.acquire.mode", acquisition,
        "max.poll.records", 7, "fetch.max.wait.ms", 200, "reconnect.backoff.max.ms", 300));
    var consumer =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(args[1]));
    return consumer;
  }

  private static void work(KafkaShareConsumer<String, String> consumer) {
    Map<String, Long> slowSince = new HashMap<>();
    while (true) {
      ConsumerRecords<String, String> records = consumer.poll(POLL);
      long received = System.currentTimeMillis();
      Map<ConsumerRecord<String, String>, AcknowledgeType> types = new HashMap<>();
      for (var record : records) {
        // poll() returns a renewed record again.
        boolean busy = record.value().startsWith("slow")
            && received - slowSince.computeIfAbsent(record.value(), value -> received) < SLOW_MS;
        types.put(record, busy ? AcknowledgeType.RENEW : outcome(record));
        consumer.acknowledge(record, types.get(record));
      }
      if (records.isEmpty())
        continue;
      boolean confirmed = consumer.commitSync().values().stream().allMatch(Optional::isEmpty);
      types.forEach((record, type) -> {
        if (type == AcknowledgeType.RENEW)
          return;
        System.out.println(
            record.value() + " " + record.deliveryCount().get() + " " + received + " " + confirmed);
      });
    }
  }

  private static AcknowledgeType outcome(ConsumerRecord<String, String> record) {
    String value = record.value();
    if (value.startsWith("bad"))
      return AcknowledgeType.REJECT;
    boolean fails = value.startsWith("poison")
        || (value.startsWith("flaky") && record.deliveryCount().get() < 3);
    return fails ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
  }
}
