// The "java" workload. It writes the operations of history.py and the records of kafka_clients.py,
// and runs until its stdin closes.
//
//   java ChaosClient.java HISTORY BOOTSTRAP TOPIC PARTITIONS RATE
//
// With -Dproducer=FILE, only the producer runs, with the settings of that file and otherwise the
// client's defaults.

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public final class ChaosClient {
  private static final int SEND = 1, ACK = 2, UNKNOWN = 4, READ = 5, ASSIGN = 6;
  private static final int COMMIT_SENT = 8, COMMIT_ACKED = 9, COMMIT_READ = 10;
  private static final long CORRUPT = -2;
  private static final int MAX_PENDING_RECORDS = 20_000;
  private static final int KAFKA_ERROR_STATUS = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(5);
  private static final String PRODUCER_FILE = System.getProperty("producer");

  private static volatile boolean stopping = false;
  private static String history, bootstrap, topic;
  private static int partitions, rate;
  private static final Properties login = new Properties(); // of a secured cluster

  private interface Task {
    void run(Writer writer) throws Exception;
  }

  private static final class Writer {
    private final OutputStream file;

    Writer(String client) throws IOException {
      file = new BufferedOutputStream(
          new FileOutputStream(history + "/" + topic + "." + client + ".ops", true));
    }

    synchronized void add(int kind, int partition, long value, long offset, int detail) {
      ByteBuffer operation = ByteBuffer.allocate(32).order(ByteOrder.LITTLE_ENDIAN);
      operation.putShort((short) kind).putShort((short) partition).putInt(detail);
      operation.putLong(System.nanoTime()).putLong(value).putLong(offset);
      try {
        file.write(operation.array());
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
    }

    synchronized void flush() throws IOException {
      file.flush();
    }
  }

  private static int keyOf(long value) {
    int sequence = (int) value;
    return sequence / 600 * 60 + sequence % 60;
  }

  private static String payload(int partition, long value) {
    return (topic + ":" + partition + ":" + value + ";").repeat(6);
  }

  private static long decode(ConsumerRecord<String, String> record) {
    Header header = record.headers().lastHeader("id");
    String text = header == null ? "" : new String(header.value(), UTF_8);
    if (!text.matches("[0-9]{1,18}"))
      return CORRUPT;
    long value = Long.parseLong(text);
    boolean intact = String.valueOf(keyOf(value)).equals(record.key())
        && payload(record.partition(), value).equals(record.value());
    return intact ? value : CORRUPT;
  }

  private static Map<String, Object> config(Map<String, Object> more) {
    Map<String, Object> config = new HashMap<>(more);
    login.forEach((key, value) -> config.put((String) key, value));
    config.put("bootstrap.servers", bootstrap);
    config.put("reconnect.backoff.max.ms", 500);
    config.put("retry.backoff.max.ms", 300);
    config.put("metadata.max.age.ms", 2000);
    config.put("socket.connection.setup.timeout.ms", 3000);
    return config;
  }

  private static KafkaConsumer<String, String> consumer() {
    Map<String, Object> settings = Map.of("group.id", topic, "group.protocol", "classic",
        "enable.auto.commit", false, "auto.offset.reset", "earliest", "session.timeout.ms", 6000,
        "heartbeat.interval.ms", 500, "max.poll.records", 10_000);
    return new KafkaConsumer<>(
        config(settings), new StringDeserializer(), new StringDeserializer());
  }

  private static Properties producerConfig() throws IOException {
    Properties config = new Properties();
    if (PRODUCER_FILE != null) {
      config.load(new StringReader(Files.readString(Path.of(PRODUCER_FILE))));
      config.put("bootstrap.servers", bootstrap);
    } else {
      config.putAll(config(Map.of(
          "enable.idempotence", true, "linger.ms", 2, "delivery.timeout.ms", Integer.MAX_VALUE)));
    }
    return config;
  }

  private static void produce(Writer writer) throws Exception {
    var producer =
        new KafkaProducer<>(producerConfig(), new StringSerializer(), new StringSerializer());
    Semaphore room = new Semaphore(MAX_PENDING_RECORDS);
    long next = 1L << 32;
    double due = 0;
    for (long last = System.nanoTime(); !stopping; Thread.sleep(20)) {
      long now = System.nanoTime();
      due = Math.min(due + (now - last) / 1e9 * rate, rate);
      last = now;
      long first = next;
      for (; due >= 1 && room.tryAcquire(); --due, ++next) {
        writer.add(SEND, keyOf(next) % partitions, next, -1, keyOf(next));
      }
      writer.flush();
      for (long each = first; each < next; ++each) {
        long value = each;
        int partition = keyOf(value) % partitions;
        var message =
            new ProducerRecord<>(topic, partition, "" + keyOf(value), payload(partition, value));
        message.headers().add("id", String.valueOf(value).getBytes(UTF_8));
        producer.send(message, (result, error) -> {
          room.release();
          if (error == null) {
            long latency = Math.min((System.nanoTime() - now) / 1000, Integer.MAX_VALUE);
            writer.add(ACK, partition, value, result.offset(), (int) latency);
          } else {
            System.err.println("record " + value + ": " + error);
            writer.add(UNKNOWN, partition, value, -1, -1);
          }
        });
      }
    }
    producer.close(PATIENCE);
  }

  private static void consume(Writer writer) throws Exception {
    try (var consumer = consumer()) {
      consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {}

        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
          for (TopicPartition each : assigned) writer.add(ASSIGN, each.partition(), 0, -1, 0);
        }
      });
      for (; !stopping; Thread.sleep(200)) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          writer.add(READ, record.partition(), decode(record), record.offset(), 0);
          offsets.put(new TopicPartition(topic, record.partition()),
              new OffsetAndMetadata(record.offset() + 1));
        }
        long began = System.nanoTime();
        offsets.forEach((at, to) -> writer.add(COMMIT_SENT, at.partition(), began, to.offset(), 0));
        writer.flush();
        try {
          consumer.commitSync(offsets, PATIENCE);
          offsets.forEach(
              (at, to) -> writer.add(COMMIT_ACKED, at.partition(), began, to.offset(), 0));
        } catch (CommitFailedException | RebalanceInProgressException | RetriableException error) {
          System.err.println("the outcome of a commit is unknown: " + error);
        }
      }
    }
  }

  private static void observe(Writer writer) throws Exception {
    Set<TopicPartition> all = IntStream.range(0, partitions)
                                  .mapToObj(number -> new TopicPartition(topic, number))
                                  .collect(Collectors.toSet());
    var consumer = consumer();
    for (; !stopping; Thread.sleep(100)) {
      long began = System.nanoTime();
      try {
        consumer.committed(all, PATIENCE)
            .forEach((at, to)
                         -> writer.add(
                             COMMIT_READ, at.partition(), began, to == null ? -1 : to.offset(), 0));
        writer.flush();
      } catch (RetriableException error) {
        // The next call would reuse the pending request, whose response may predate that call.
        consumer.close();
        consumer = consumer();
      }
    }
    consumer.close();
  }

  private static Thread start(String client, Task task) {
    Thread thread = new Thread(() -> {
      try {
        Writer writer = new Writer(client);
        task.run(writer);
        writer.flush();
      } catch (Throwable error) {
        error.printStackTrace();
        Runtime.getRuntime().halt(error instanceof KafkaException ? KAFKA_ERROR_STATUS : 1);
      }
    });
    thread.start();
    return thread;
  }

  public static void main(String[] words) throws Exception {
    history = words[0];
    Path settings = Path.of(history).resolveSibling("clients/token.properties");
    if (Files.exists(settings))
      login.load(new StringReader(Files.readString(settings)));
    bootstrap = words[1];
    topic = words[2];
    partitions = Integer.parseInt(words[3]);
    rate = Integer.parseInt(words[4]);
    Thread producer = start("producer-1", ChaosClient::produce);
    List<Thread> threads = PRODUCER_FILE != null
        ? List.of(producer)
        : List.of(producer, start("member-1", ChaosClient::consume),
              start("member-2", ChaosClient::consume), start("observer", ChaosClient::observe));
    System.in.readAllBytes();
    stopping = true;
    for (Thread thread : threads) thread.join();
  }
}
