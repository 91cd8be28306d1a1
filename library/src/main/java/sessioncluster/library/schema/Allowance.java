package sessioncluster.library.schema;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.springframework.util.StringUtils;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/** Refuses the drops that the operator hasn't accepted, and reports the others to the kit. */
final class Allowance {

    private static final String ANY = "*";
    private static final String UNCHECKED = Drop.idOf("schema", "unchecked");

    private final Set<String> accepted;
    private final Optional<Path> file;
    private final Set<String> lines = new LinkedHashSet<>();
    private String refusal = "";

    Allowance(Map<String, String> variables) {
        accepted = StringUtils.commaDelimitedListToSet(variables.get("SLOT_ACCEPTED"));
        file = Optional.ofNullable(variables.get("SLOT_RUNTIME")).map(folder -> Path.of(folder, "drops"));
    }

    void judge(List<Drop> drops) {
        List<Drop> refused = drops.stream().filter(each -> !allows(each.id)).collect(Collectors.toList());
        if (refused.isEmpty()) {
            drops.forEach(each -> report(each.line()));
        } else {
            refuse(refused.stream().map(Drop::problemAndRemedy).distinct().collect(Collectors.joining(" ")),
                    refused.stream().map(each -> each.id).collect(Collectors.toList()));
        }
    }

    /** A refused start can be repeated, but dropped rows are gone. So a failure of the guard stops the JVM too. */
    void judgeFailure(Throwable failure) {
        if (allows(UNCHECKED)) {
            report(UNCHECKED + " start unknown\n");
        } else {
            // Leave the failure's message out, because it may quote a password.
            refuse("The kit's library can't tell whether the app drops its tables, because of "
                    + failure.getClass().getName() + ". See whether the app starts without the kit.", List.of(UNCHECKED));
        }
    }

    /** Throws at each call after a refusal, because Spring may swallow an exception and create the bean later. */
    void enforce() {
        if (!refusal.isEmpty()) {
            throw new IllegalStateException(refusal);
        }
    }

    private boolean allows(String id) {
        return accepted.contains(id) || accepted.contains(ANY);
    }

    private void report(String line) {
        if (lines.add(line) && file.isPresent()) {
            Tasks.attempt("report the dropped schema", this::write);
        }
    }

    private void write() throws IOException {
        TextFiles.replace(file.orElseThrow(), String.join("", lines));
    }

    private void refuse(String reason, List<String> ids) {
        Set<String> all = new LinkedHashSet<>(accepted);
        all.addAll(ids);
        refusal = reason + " If the data may be lost, add --data accept_differences=" + String.join(",", all);
        Tasks.logOnce("refuses to start: " + refusal);
    }
}
