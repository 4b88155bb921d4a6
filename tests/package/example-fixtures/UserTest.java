package shop;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A user's tests. fixtures.test.mjs runs one at a time. */
class UserTest {
  /** The flag causes a warning. */
  @RegisterExtension static final Tabmq tabmq = Tabmq.start("--unset-config", "num.partitions");

  @Test
  void failedWait() {
    tabmq.waitFor(Map.of("group", "no \"body\"", "timeout", 200));
  }

  @Test
  void warning() {
    tabmq.post("/accept-loss", Map.of());
  }

  @Test
  void killed() throws Exception {
    Files.createFile(Path.of("running"));
    Thread.sleep(600_000);
  }
}
