// A group member that polls and commits on a thread of its own.

import java.util.*;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;

final class Member implements AutoCloseable, ConsumerRebalanceListener {
  final List<String> values = new CopyOnWriteArrayList<>();
  final AtomicInteger revocations = new AtomicInteger();
  volatile Set<TopicPartition> owned = Set.of();
  volatile Exception error;
  private volatile boolean stopping;
  private final Thread thread;

  Member(String group, String protocol, String topic, Object... pairs) {
    List<Object> settings = new ArrayList<>(List.of("group.id", group, "group.protocol", protocol));
    if (protocol.equals("classic"))
      settings.addAll(List.of("heartbeat.interval.ms", 500));
    settings.addAll(List.of(pairs));
    thread = new Thread(() -> run(topic, settings.toArray()));
    thread.start();
  }

  private void run(String topic, Object[] settings) {
    try (var consumer = Fixture.consumer(settings)) {
      consumer.subscribe(List.of(topic), this);
      while (!stopping) {
        var records = consumer.poll(Fixture.POLL);
        try {
          if (!records.isEmpty())
            consumer.commitSync();
        } catch (RebalanceInProgressException rebalancing) {
          // The next owner reads these again, and the scenario sees the duplicates.
        }
        records.forEach(record -> values.add(record.value()));
        owned = consumer.assignment();
      }
    } catch (Exception failure) {
      error = failure;
      owned = Set.of();
    }
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    revocations.addAndGet(partitions.size());
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

  @Override
  public void close() throws InterruptedException {
    stopping = true;
    thread.join();
  }

  // Waits until the members share this many partitions evenly.
  static void share(int partitions, Member... members) throws InterruptedException {
    Fixture.until(members.length + " members share " + partitions + " partitions", () -> {
      Set<TopicPartition> all = new HashSet<>();
      for (Member member : members) {
        if (member.error != null)
          throw new AssertionError("a member failed", member.error);
        if (member.owned.size() != partitions / members.length)
          return false;
        all.addAll(member.owned);
      }
      return all.size() == partitions;
    });
  }
}
