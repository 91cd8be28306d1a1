package sessioncluster.library.hooks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.Base64;
import java.util.Optional;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Prints the properties that `init --adopt` asks for, and ends the JVM before the app creates its beans. By then Spring
 * has read all of the app's sources, including those of @PropertySource.
 */
public final class PropertyQuery {

    // The names of the properties, separated by spaces. The name of a list ends with [].
    private static final String VARIABLE = "SESSION_CLUSTER_QUERY";
    private static final String LIST = "[]";
    private static final String REPOSITORY = "sessionRepository";

    private PropertyQuery() {}

    /** Returns whether the JVM runs only to answer a query. */
    public static boolean isAsked() {
        return System.getenv(VARIABLE) != null;
    }

    public static void answerIn(ConfigurableApplicationContext context) {
        // Other contexts, such as Spring Cloud's bootstrap context, have only a part of the properties.
        if (context.getClass().getSimpleName().contains("WebServer")) {
            context.addBeanFactoryPostProcessor(beans -> answer(Binder.get(context.getEnvironment()), beans));
        }
    }

    private static void answer(Binder properties, ConfigurableListableBeanFactory beans) {
        StringBuilder lines = new StringBuilder("\n");
        for (String name : System.getenv(VARIABLE).split(" ")) {
            value(properties, name).ifPresent(value -> lines.append(line("property " + name + " " + encoded(value))));
        }
        Class<?> repository = beans.containsBeanDefinition(REPOSITORY) ? beans.getType(REPOSITORY, false) : null;
        lines.append(line("sessions " + (repository == null ? "memory" : repository.getName())));
        // The app may have redirected System.out.
        new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8).print(lines);
        Runtime.getRuntime().halt(0);
    }

    private static Optional<String> value(Binder properties, String name) {
        if (!name.endsWith(LIST)) {
            return Optional.ofNullable(properties.bind(name, String.class).orElse(null));
        }
        String[] elements = properties.bind(name.replace(LIST, ""), String[].class).orElse(null);
        return Optional.ofNullable(elements).map(each -> String.join(",", each));
    }

    private static String encoded(String value) {
        return Base64.getEncoder().encodeToString(value.getBytes(UTF_8));
    }

    private static String line(String text) {
        return "session-cluster-answer " + text + "\n";
    }
}
