package sessioncluster.library.redis;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.core.NestedExceptionUtils;

/** Names the change of a class that makes an attribute unreadable. The name is the same in every build and session. */
final class ReadFault {
    private static final String CLASS = "(?<type>\\w{1,80}(?:\\.[\\w$]{1,80}){1,12})";
    // Only names are taken from the messages of Java's serialization and of Jackson, which may quote visitors' data.
    private static final List<Pattern> WITH_DETAIL = List.of(
            Pattern.compile(CLASS + "; local class incompatible: stream classdesc serialVersionUID = (?<detail>-?\\d{1,19})"),
            Pattern.compile("enum constant (?<detail>\\w{1,80}) does not exist in class " + CLASS),
            Pattern.compile("Unrecognized \\w+ \"(?<detail>\\w{1,80})\" \\(class " + CLASS));
    private static final Pattern WITHOUT_DETAIL = Pattern.compile("(?:InvalidClassException: |ClassNotFoundException: |cannot assign instance of "
            + "|resolve type id .|construct instance of .|deserialize value of type .|Cannot locate class .)" + CLASS);

    private ReadFault() {
    }

    /** Returns a word such as "shop.Cart:-42". Without a known class, it is the type of the failure's root cause. */
    static String of(Throwable failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        for (Pattern pattern : WITH_DETAIL) {
            Matcher found = pattern.matcher(cause.toString());
            if (found.find()) {
                return found.group("type") + ":" + found.group("detail");
            }
        }
        Matcher found = WITHOUT_DETAIL.matcher(cause.toString());
        return found.find() ? found.group("type") : cause.getClass().getName();
    }
}
