import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs the main methods of Apache Kafka's tools in one JVM, which saves two seconds of CPU for
 * each.
 *
 * <p>An input line has a directory, a class and its arguments, separated by zero bytes. The tool
 * uses the files stdin, stdout and stderr of that directory. The response is a line with the exit
 * code.
 */
public class ToolRunner {
  /** Scala keeps the first System.out that it sees, so the stream stays and its file changes. */
  static class Redirect extends FilterOutputStream {
    Redirect() {
      super(OutputStream.nullOutputStream());
    }

    void to(String path) throws IOException {
      out.close();
      out = new FileOutputStream(path);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      out.write(bytes, offset, length);
    }
  }

  static int run(String name, String[] arguments) {
    CompletableFuture<Integer> code = new CompletableFuture<>();
    List<Runnable> hooks = new CopyOnWriteArrayList<>();
    Exit.setShutdownHookAdder((label, hook) -> hooks.add(hook));
    Exit.setExitProcedure((status, message) -> {
      code.complete(status);
      new CompletableFuture<Void>().join(); // like System.exit, it never returns
    });
    new Thread(() -> {
      try {
        Class.forName(name).getMethod("main", String[].class).invoke(null, (Object) arguments);
        code.complete(0);
      } catch (InvocationTargetException error) {
        error.getCause().printStackTrace();
        code.complete(1);
      } catch (ReflectiveOperationException | LinkageError error) {
        error.printStackTrace();
        code.complete(127);
      }
    }).start();
    code.join();
    hooks.forEach(Runnable::run);
    return code.join();
  }

  public static void main(String[] unused) throws IOException {
    BufferedReader requests =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream responses = System.out;
    Redirect out = new Redirect();
    Redirect err = new Redirect();
    System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
    System.setErr(new PrintStream(err, true, StandardCharsets.UTF_8));
    for (String line; (line = requests.readLine()) != null;) {
      String[] words = line.split("\0", -1);
      out.to(words[0] + "/stdout");
      err.to(words[0] + "/stderr");
      try (FileInputStream in = new FileInputStream(words[0] + "/stdin")) {
        System.setIn(in);
        responses.println(run(words[1], Arrays.copyOfRange(words, 2, words.length)));
      }
    }
    Runtime.getRuntime().halt(0);
  }
}
