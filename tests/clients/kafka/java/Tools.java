import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's command line tools one after the other in one Java, which starts once: on each line of the input a class and
 * its arguments, separated by tabs. After what the tool printed comes a line with EXIT and the code that it ended with.
 */
public class Tools {
    public static void main(String[] ignored) throws Exception {
        // It says at its start that it has nowhere to log to: not to the output.
        org.slf4j.LoggerFactory.getILoggerFactory();
        PrintStream out = System.out;
        System.setErr(out);
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        for (String command; (command = commands.readLine()) != null; ) {
            String[] words = command.split("\t");
            CompletableFuture<Integer> code = new CompletableFuture<>();
            // A tool that exits does nothing after it: its thread stays where it is until this process ends.
            Exit.setExitProcedure((exitCode, message) -> {
                code.complete(exitCode);
                while (true) {
                    LockSupport.park();
                }
            });
            Thread tool = new Thread(() -> code.complete(run(words[0], Arrays.copyOfRange(words, 1, words.length))));
            tool.setDaemon(true);
            tool.start();
            int exitCode = code.get();
            out.println("EXIT " + exitCode);
            out.flush();
        }
    }

    private static int run(String tool, String[] arguments) {
        try {
            Class.forName(tool).getMethod("main", String[].class).invoke(null, (Object) arguments);
            return 0;
        } catch (InvocationTargetException thrown) {
            thrown.getCause().printStackTrace();
        } catch (ReflectiveOperationException unknown) {
            unknown.printStackTrace();
        }
        return 1;
    }
}
