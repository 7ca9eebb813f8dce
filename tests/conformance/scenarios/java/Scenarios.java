// Runs the public static methods of some classes side by side, and reports as `go test -v` does.
//
//   java Scenarios CLASS,... [CASE...]
//
// A method with a String parameter runs once for each group protocol.

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

public final class Scenarios {
  private static final int AT_A_TIME = 8;

  public static void main(String[] words) throws Exception {
    Map<String, Callable<Object>> cases = new TreeMap<>();
    for (String type : words[0].split(",")) {
      for (Method method : Class.forName(type).getDeclaredMethods()) {
        if (!Modifier.isPublic(method.getModifiers()))
          continue;
        if (method.getParameterCount() == 0) {
          cases.put(method.getName(), () -> method.invoke(null));
          continue;
        }
        for (String protocol : List.of("classic", "consumer"))
          cases.put(method.getName() + "/" + protocol, () -> method.invoke(null, protocol));
      }
    }
    if (words.length > 1)
      cases.keySet().retainAll(List.of(words));
    cases.keySet().forEach(name -> System.out.println("=== RUN " + name));
    var pool = Executors.newFixedThreadPool(AT_A_TIME);
    cases.forEach((name, scenario) -> pool.execute(() -> run(name, scenario)));
    pool.shutdown();
    pool.awaitTermination(1, TimeUnit.HOURS);
    Runtime.getRuntime().halt(0);
  }

  private static void run(String name, Callable<Object> scenario) {
    long began = System.nanoTime();
    String outcome = "PASS";
    try {
      scenario.call();
    } catch (Throwable error) {
      outcome = "FAIL";
      Throwable cause = error instanceof InvocationTargetException ? error.getCause() : error;
      new AssertionError(name, cause).printStackTrace();
    }
    System.out.println(
        "--- " + outcome + ": " + name + " (" + (System.nanoTime() - began) / 1_000_000 + " ms)");
  }
}
