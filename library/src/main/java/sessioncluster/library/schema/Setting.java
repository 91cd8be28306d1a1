package sessioncluster.library.schema;

import java.util.Locale;

/** A property with its value, and the place that defines it. */
final class Setting {

    final String name;
    final String value;
    final String origin;

    Setting(String name, Object value, Object origin) {
        this.name = name;
        this.value = value.toString().strip();
        // A config server's name for a source may have the login of its repository.
        this.origin = origin.toString().replaceAll("//\\S*@", "//");
    }

    /** Returns the value in one spelling for create-drop and CREATE_DROP. */
    String normalized() {
        return value.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    @Override
    public String toString() {
        return name + "=" + value;
    }
}
