// Formats and starts Apache Kafka nodes in one JVM, which needs much less CPU than one JVM each.
//
//   java KafkaNodes CLUSTER_ID PROPERTIES_FILE...
//
// Prints `All nodes started` when every node serves.

import java.util.ArrayList;
import java.util.List;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

public final class KafkaNodes {
  public static void main(String[] words) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    List<Thread> starts = new ArrayList<>();
    for (String file : List.of(words).subList(1, words.length)) {
      if (StorageTool.execute(new String[] {"format", "-t", words[0], "-c", file}, System.out) != 0)
        throw new IllegalStateException("cannot format " + file);
      var node = new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(file)), Time.SYSTEM);
      starts.add(new Thread(node::startup));
    }
    starts.forEach(Thread::start);
    for (Thread start : starts) start.join();
    Thread.setDefaultUncaughtExceptionHandler(null);
    System.out.println("All nodes started");
  }
}
