// Runs the main method of a tool in this JVM, with standard streams and an exit code of its own.

import java.io.*;
import java.lang.reflect.InvocationTargetException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.utils.internals.Exit;

final class Console {
  private static final InheritableThreadLocal<Console> current = new InheritableThreadLocal<>();
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();
  private final InputStream input;

  static {
    System.setOut(routed(System.out));
    System.setErr(routed(System.err));
    System.setIn(new InputStream() {
      @Override
      public int read() throws IOException {
        return current.get().input.read();
      }
    });
    Exit.setShutdownHookAdder((name, hook) -> {});
    // As after a real exit, the tool's thread does nothing more.
    Exit.setExitProcedure((code, message) -> {
      current.get().exitCode.complete(code);
      new CompletableFuture<Void>().join();
    });
  }

  private Console(String input) {
    this.input = new ByteArrayInputStream(input.getBytes());
  }

  private static PrintStream routed(PrintStream original) {
    OutputStream router = new OutputStream() {
      @Override
      public void write(int oneByte) {
        write(new byte[] {(byte) oneByte}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int from, int length) {
        if (current.get() == null)
          original.write(bytes, from, length);
        else
          current.get().output.write(bytes, from, length);
      }
    };
    return new PrintStream(router, true) {
      @Override
      public void close() {}
    };
  }

  // The output, with single spaces between words. Fails unless the tool exits with 0.
  static String run(String tool, String input, String... words) throws Exception {
    var main = Class.forName("org.apache.kafka.tools." + tool).getMethod("main", String[].class);
    Console console = new Console(input);
    new Thread(() -> {
      current.set(console);
      try {
        main.invoke(null, (Object) words);
        console.exitCode.complete(0);
      } catch (IllegalAccessException | InvocationTargetException error) {
        error.printStackTrace();
        console.exitCode.complete(1);
      }
    }).start();
    int code = console.exitCode.completeOnTimeout(-1, 2, TimeUnit.MINUTES).get();
    if (code != 0)
      throw new IOException(tool + " exited with " + code + ": " + console.output);
    return console.output.toString().replaceAll("[ \t]+", " ");
  }
}
