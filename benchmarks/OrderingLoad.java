// The client of measure_share_ordering.py. It reads commands from stdin:
//
//   fill BOOTSTRAP RECORDS KEYS BYTES BATCH_BYTES
//       Prints the mean number of records in a batch.
//   share|consumer BOOTSTRAP GROUP WORKERS POLL_RECORDS WORK_MS SECONDS
//       Prints "start", then "SECONDS RECORDS CONSUMED_BYTES RECEIVED_BYTES" of the measured time,
//       then "HIGHEST_OFFSET OUT_OF_ORDER" of the whole run, once the workers have left.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class OrderingLoad {
  private static final String TOPIC = "orders";
  private static final Duration POLL = Duration.ofMillis(100);
  private static final long JOIN_SECONDS = 60, SETTLE_MS = 1000;

  // The two kinds of consumer have no common interface.
  private record Member(Function<Duration, ConsumerRecords<byte[], byte[]>> poll,
      Supplier<Map<MetricName, ? extends Metric>> metrics, Runnable close) {}

  // All workers and the main thread share it.
  private static final class Tally {
    final AtomicLong records = new AtomicLong(), bytes = new AtomicLong();
    final AtomicLong outOfOrder = new AtomicLong();
    final Map<String, Long> highestOffsets = new ConcurrentHashMap<>(); // by key
    volatile boolean stopping;

    void add(ConsumerRecord<byte[], byte[]> record) {
      String key = new String(record.key(), StandardCharsets.UTF_8);
      if (highestOffsets.merge(key, record.offset(), Math::max) > record.offset())
        outOfOrder.incrementAndGet();
      records.incrementAndGet();
      bytes.addAndGet(record.key().length + record.value().length);
    }
  }

  // The client's own value, not that of one connection.
  private static double metric(Map<MetricName, ? extends Metric> metrics, String name) {
    return metrics.entrySet()
        .stream()
        .filter(one -> one.getKey().name().equals(name) && one.getKey().tags().size() == 1)
        .mapToDouble(one -> (Double) one.getValue().metricValue())
        .max()
        .orElseThrow();
  }

  private static void fill(String bootstrap, int records, int keys, int bytes, int batchBytes)
      throws Exception {
    byte[] value = new byte[bytes];
    var random = new Random(1);
    random.nextBytes(value);
    // One request in flight, so a request is one batch and a refused batch is not overtaken.
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "batch.size", batchBytes,
        "linger.ms", 1000, "max.in.flight.requests.per.connection", 1);
    try (var producer =
             new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      List<Future<?>> results = new ArrayList<>();
      for (int i = 0; i < records; ++i) {
        byte[] key = ("key-" + random.nextInt(keys)).getBytes(StandardCharsets.UTF_8);
        results.add(producer.send(new ProducerRecord<>(TOPIC, 0, key, value)));
      }
      producer.flush();
      for (var result : results) result.get();
      System.out.println(metric(producer.metrics(), "records-per-request-avg"));
    }
  }

  private static Member join(boolean share, String bootstrap, String group, int pollRecords) {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "group.id",
        group, "max.poll.records", pollRecords, "enable.metrics.push", false));
    var bytes = new ByteArrayDeserializer();
    if (share) {
      settings.put("share.acquire.mode", "record_limit");
      var consumer = new KafkaShareConsumer<>(settings, bytes, bytes);
      consumer.subscribe(List.of(TOPIC));
      return new Member(consumer::poll, consumer::metrics, consumer::close);
    }
    settings.put("auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings, bytes, bytes);
    consumer.subscribe(List.of(TOPIC));
    return new Member(consumer::poll, consumer::metrics, consumer::close);
  }

  private static void sleep(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }

  private static void work(Member member, int workMs, Tally tally, CountDownLatch joining) {
    boolean joined = false;
    while (!tally.stopping) {
      for (var record : member.poll().apply(POLL)) {
        if (!joined)
          joining.countDown();
        joined = true;
        sleep(workMs);
        tally.add(record);
      }
    }
    member.close().run();
  }

  private static double[] counters(List<Member> members, Tally tally) {
    double received = 0;
    for (var member : members) received += metric(member.metrics().get(), "incoming-byte-total");
    return new double[] {System.nanoTime() / 1e9, tally.records.get(), tally.bytes.get(), received};
  }

  private static void consume(List<Member> members, int workMs, int seconds) throws Exception {
    Tally tally = new Tally();
    var joining = new CountDownLatch(members.size());
    var threads =
        members.stream().map(one -> new Thread(() -> work(one, workMs, tally, joining))).toList();
    threads.forEach(Thread::start);
    if (!joining.await(JOIN_SECONDS, TimeUnit.SECONDS))
      throw new IllegalStateException(joining.getCount() + " workers got no record");
    sleep(SETTLE_MS);
    double[] before = counters(members, tally);
    System.out.println("start");
    sleep(seconds * 1000L);
    double[] after = counters(members, tally);
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < after.length; ++i) line.append(after[i] - before[i]).append(' ');
    System.out.println(line);
    tally.stopping = true;
    for (var thread : threads) thread.join();
    long highest = tally.highestOffsets.values().stream().max(Long::compare).orElseThrow();
    System.out.println(highest + " " + tally.outOfOrder);
  }

  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    var in = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = in.readLine()) != null;) {
      String[] words = line.split(" ");
      Function<Integer, Integer> number = index -> Integer.parseInt(words[index]);
      if (words[0].equals("fill")) {
        fill(words[1], number.apply(2), number.apply(3), number.apply(4), number.apply(5));
        continue;
      }
      List<Member> members = new ArrayList<>();
      while (members.size() < number.apply(3))
        members.add(join(words[0].equals("share"), words[1], words[2], number.apply(4)));
      consume(members, number.apply(5), number.apply(6));
    }
  }
}
