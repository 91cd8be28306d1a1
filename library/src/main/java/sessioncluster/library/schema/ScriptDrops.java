package sessioncluster.library.schema;

import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Scanner;
import java.util.regex.Pattern;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.ResourcePatternResolver;

/** Finds the statements that drop or empty a table in schema.sql and data.sql, which Spring Boot may run at each start. */
final class ScriptDrops {

    // Comments and strings are matched so that their words are skipped. Matching each semicolon lets the scanner forget
    // what it has read, so a large script needs no heap. TRUNCATE is also a function, a privilege and a trigger's event.
    private static final Pattern PART = Pattern.compile(
            "--.*|/\\*[\\s\\S]*?\\*/|'[^'\\n]*'|;"
                    + "|\\b(drop\\s+(?:table|schema|database|all)\\b|truncate\\s+(?!on\\b|or\\b)[\\w\"`\\[])",
            Pattern.CASE_INSENSITIVE);

    private ScriptDrops() {
    }

    static List<Drop> in(SpringSettings spring, ResourcePatternResolver resources) throws IOException {
        Setting mode = spring.get("spring.sql.init.mode")
                .orElse(new Setting("spring.sql.init.mode", "embedded", "Spring Boot's defaults"));
        // Spring Boot takes every Derby for embedded, also one with files.
        boolean isDerby = spring.value("spring.datasource.url", String.class).orElse("").startsWith("jdbc:derby:");
        List<Drop> drops = new ArrayList<>();
        if (mode.normalized().equals("always") || (mode.normalized().equals("embedded") && isDerby)) {
            String encoding = spring.value("spring.sql.init.encoding", String.class).orElse("UTF-8");
            for (String location : locations(spring)) {
                for (Resource script : resources.getResources(location.replaceFirst("^optional:", ""))) {
                    if (script.isReadable() && dropsTables(script, encoding)) {
                        drops.add(Drop.byScript(mode, Optional.ofNullable(script.getFilename()).orElse("a script")));
                    }
                }
            }
        }
        return drops;
    }

    private static List<String> locations(SpringSettings spring) {
        String platform = spring.value("spring.sql.init.platform", String.class).orElse("all");
        List<String> locations = new ArrayList<>();
        for (String kind : List.of("schema", "data")) {
            List<String> given = spring.list("spring.sql.init." + kind + "-locations");
            List<String> defaults = List.of("classpath*:" + kind + "-" + platform + ".sql", "classpath*:" + kind + ".sql");
            locations.addAll(given.isEmpty() ? defaults : given);
        }
        return locations;
    }

    private static boolean dropsTables(Resource script, String encoding) throws IOException {
        try (Scanner scanner = new Scanner(new InputStreamReader(script.getInputStream(), encoding))) {
            boolean drops = scanner.findAll(PART).anyMatch(part -> part.group(1) != null);
            if (scanner.ioException() != null) {
                throw scanner.ioException();
            }
            return drops;
        }
    }
}
