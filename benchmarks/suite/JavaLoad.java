// Kafka's Java producer at its defaults. It stays running, so that its own JIT is warm.
// Each input line is "BOOTSTRAP TOPIC SECONDS PAUSE_MS"; each output line is the result as JSON.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class JavaLoad {
  private static final int RECORD_BYTES = 1024;
  private static final long WARM_UP_NANOS = 1_000_000_000L;

  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ");
      produce(words[0], words[1], Long.parseLong(words[2]), Long.parseLong(words[3]));
    }
  }

  private static void produce(String bootstrap, String topic, long seconds, long pauseMs)
      throws InterruptedException {
    byte[] value = new byte[RECORD_BYTES];
    new Random(1).nextBytes(value);
    var acknowledged = new AtomicLong();
    var failed = new AtomicLong();
    var longest = new AtomicLong();
    var bytes = new ByteArraySerializer();
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap);
    try (var producer = new KafkaProducer<>(settings, bytes, bytes)) {
      producer.partitionsFor(topic);
      long start = System.nanoTime();
      for (long now = start; now - start < seconds * 1_000_000_000L; now = System.nanoTime()) {
        long sent = now;
        // With pauses, each record has a key, so that every partition gets records all the time.
        byte[] key = pauseMs > 0 ? Long.toString(sent).getBytes() : null;
        producer.send(new ProducerRecord<>(topic, key, value), (result, error) -> {
          (error == null ? acknowledged : failed).incrementAndGet();
          if (pauseMs > 0 && sent - start > WARM_UP_NANOS) {
            longest.accumulateAndGet(System.nanoTime() - sent, Math::max);
          }
        });
        if (pauseMs > 0) {
          Thread.sleep(pauseMs);
        }
      }
      producer.flush();
      long micros = (System.nanoTime() - start) / 1000;
      System.out.println("{\"records\":" + acknowledged + ",\"errors\":" + failed
          + ",\"longest_ms\":" + longest.get() / 1e6
          + ",\"mb_s\":" + (double) acknowledged.get() * RECORD_BYTES / micros + "}");
    }
  }
}
