package kit.extra;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.WebRequest;

/** Loaded only if spring.main.sources names it. Like Shiro's starter, it has default beans of common types. */
@RestController
public class Extra {

    @Autowired
    ApplicationContext context;

    @Bean
    @ConditionalOnMissingBean
    List<?> defaultList() {
        return List.of("list");
    }

    @Bean
    @ConditionalOnMissingBean
    HashMap<?, ?> defaultMap() {
        return new HashMap<>(Map.of("map", 1));
    }

    @GetMapping("/extra")
    String page(WebRequest request) {
        request.setAttribute("unserializable", new Object(), WebRequest.SCOPE_SESSION);
        return context.getBean("defaultList") + " " + context.getBean("defaultMap");
    }
}
