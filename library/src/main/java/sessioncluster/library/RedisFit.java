package sessioncluster.library;

import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.catalina.session.StandardSession;

/** The part of an inspection that tells whether the app would work with its sessions in Redis. */
final class RedisFit {
    // Spring and Spring Security store these again by themselves after a change.
    private static final Pattern SAVED_BY_SPRING = Pattern.compile("scopedTarget\\..*|org\\.springframework\\..*|SPRING_.*");
    // The kit reads a short report.
    private static final int MOST_NAMES = 5;
    private static final int LONGEST_NAME = 60;
    private final AppCode code;
    private final Set<String> changeable = new TreeSet<>();
    private Optional<Obstacle> obstacle = Optional.empty();
    private long sessions;
    private long bytes;

    RedisFit(AppCode code) {
        this.code = code;
    }

    /** Takes a session that could move to another JVM, while it has no open request. */
    void add(StandardSession session, Packing packing) {
        sessions++;
        packing.parts.forEach(part -> bytes += part.bytes.length);
        packing.changeable.stream().filter(name -> !SAVED_BY_SPRING.matcher(name).matches()).forEach(changeable::add);
        try {
            RoundTrip.byJava(code, session.getManager().getContext().getLoader().getClassLoader()).require(Packing.attributesOf(session));
        } catch (Obstacle found) {
            obstacle = Optional.of(found);
        }
    }

    /** Returns the lines that README.md describes. What keeps a session in its JVM keeps it out of Redis too. */
    String lines(int all, Optional<Obstacle> ofAnyMove) {
        String names = changeable.stream().limit(MOST_NAMES).map(name -> Packing.printable(name, LONGEST_NAME)).collect(Collectors.joining(" "));
        return "kilobytes " + (sessions == 0 ? 0 : bytes * all / sessions / 1024) + "\n"
                + ofAnyMove.or(() -> obstacle).map(found -> "unfit " + found.getMessage() + "\n").orElse("")
                + (names.isEmpty() ? "" : "changeable " + names + "\n");
    }
}
