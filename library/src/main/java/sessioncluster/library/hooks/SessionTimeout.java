package sessioncluster.library.hooks;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.util.ClassUtils;

/**
 * Keeps the app's session timeout when the kit turns Spring Session off. Spring Session prefers spring.session.timeout to
 * the web server's timeout, so a swap into memory would otherwise change it. The other direction needs no help.
 */
final class SessionTimeout {

    private static final String SOURCE = "sessionClusterTimeout";
    private static final String REDIS_REPOSITORY = "org.springframework.session.data.redis.RedisIndexedSessionRepository";

    private SessionTimeout() {
    }

    static void passToWebServer(ConfigurableApplicationContext context, List<String> kitExclusions) {
        if (kitExclusions.isEmpty() || !wouldUseSpringSession(context, kitExclusions)) {
            return;
        }
        ConfigurableEnvironment environment = context.getEnvironment();
        String timeout = environment.getProperty("spring.session.timeout", "");
        if (!timeout.isEmpty()) {
            environment.getPropertySources().addFirst(new MapPropertySource(SOURCE,
                    Map.of("server.servlet.session.timeout", timeout, "server.reactive.session.timeout", timeout)));
        }
    }

    private static boolean wouldUseSpringSession(ConfigurableApplicationContext context, List<String> kitExclusions) {
        return ClassUtils.isPresent(REDIS_REPOSITORY, context.getClassLoader())
                && !context.getEnvironment().getProperty("spring.session.store-type", "").equalsIgnoreCase("none")
                // The report has the app's own exclusions, from properties and from annotations.
                && Collections.disjoint(ConditionEvaluationReport.get(context.getBeanFactory()).getExclusions(), kitExclusions);
    }
}
