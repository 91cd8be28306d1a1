package sessioncluster.probe;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.PrintWriter;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.web.context.WebApplicationContext;

/**
 * Runs inside the app during `session-cluster check`, and responds to commands that instance.py sends over a Unix
 * socket. A command is one line, such as "fields". The reply consists of rows of tab-separated values, and ends with an
 * empty line.
 */
public class Probe implements ApplicationContextInitializer<GenericApplicationContext> {

    @Override
    public void initialize(GenericApplicationContext context) {
        if (!(context instanceof WebApplicationContext)) {
            return;
        }
        if (context.getEnvironment().containsProperty("probe.without-pulsar")) {
            context.getBeanFactory().addBeanPostProcessor(new PulsarListeners());
        }
        Watcher watcher = new Watcher(context);
        context.getBeanFactory().registerSingleton(Watcher.class.getName(), watcher);
        context.addApplicationListener(event -> {
            if (event instanceof ApplicationReadyEvent ready && ready.getApplicationContext() == context) {
                new Thread(() -> serve(watcher, new Beans(context))).start();
            }
        });
    }

    private static void serve(Watcher watcher, Beans beans) {
        var address = UnixDomainSocketAddress.of(System.getProperty("probe.socket"));
        try (SocketChannel channel = SocketChannel.open(address)) {
            var commands = new BufferedReader(Channels.newReader(channel, UTF_8));
            var replies = new PrintWriter(Channels.newOutputStream(channel), true, UTF_8);
            for (String command; (command = commands.readLine()) != null;) {
                List<String> rows = switch (command) {
                    case "uses" -> watcher.uses();
                    case "holds" -> watcher.holds();
                    case "release" -> watcher.release();
                    case "fields" -> beans.fields();
                    case "components" -> beans.components();
                    case "record" -> FileWrites.record();
                    case "writes" -> FileWrites.recorded();
                    default -> throw new IllegalArgumentException(command);
                };
                rows.forEach(replies::println);
                replies.println();
            }
        } catch (Exception | LinkageError error) {
            error.printStackTrace();
        }
        // Exit when the socket closes, so that the app stops even if the check was killed.
        Runtime.getRuntime().halt(0);
    }

    static String row(Object... fields) {
        return Stream.of(fields)
            .map(field -> String.valueOf(field).replaceAll("\\s", " "))
            .collect(Collectors.joining("\t"));
    }
}
