package kit.counter;

import java.util.*;
import org.springframework.boot.context.event.ApplicationStartingEvent;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.context.*;
import org.springframework.context.annotation.*;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.web.bind.annotation.*;
import org.springframework.web.context.request.*;

// Places in which an app sets properties. test_own_properties.py adds these classes to the counter app.

@Configuration
@PropertySource("classpath:late.properties")
class LateFile {
}

class Defaults implements ApplicationListener<ApplicationStartingEvent> {
    @Override
    public void onApplicationEvent(ApplicationStartingEvent event) {
        event.getSpringApplication().setDefaultProperties(Map.of("spring.lifecycle.timeout-per-shutdown-phase", "7s"));
    }
}

@Configuration
class ForDefault {
    @Bean
    @Profile("default")
    String onlyByDefault() {
        return "";
    }
}

@RestController
class Bound {
    private final ApplicationContext context;

    Bound(ApplicationContext context) {
        this.context = context;
    }

    /** Evaluates an expression on the bean that Spring has bound to a prefix. */
    @GetMapping("/bound")
    String bound(@RequestParam("prefix") String prefix, @RequestParam("path") String path) {
        return ConfigurationPropertiesBean.getAll(context).values().stream()
                .filter(bean -> prefix.equals(bean.getAnnotation().prefix()))
                .map(bean -> evaluate(path, bean.getInstance()))
                .findFirst().orElse("no bean");
    }

    @GetMapping("/timeout")
    String timeout(NativeWebRequest request) {
        return evaluate("session.maxInactiveInterval", request.getNativeRequest());
    }

    @GetMapping("/scheme")
    String scheme(NativeWebRequest request) {
        return evaluate("scheme", request.getNativeRequest());
    }

    private static String evaluate(String path, Object root) {
        return String.valueOf(new SpelExpressionParser().parseExpression(path).getValue(root));
    }
}
