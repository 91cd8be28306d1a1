package sessioncluster.library;

import java.util.function.Predicate;

/** Recognizes beans by the name of a type, because the app may lack it. */
final class Types {

    private Types() {
    }

    static Predicate<Object> isA(String type) {
        try {
            return Class.forName(type, false, Types.class.getClassLoader())::isInstance;
        } catch (ClassNotFoundException | LinkageError absent) {
            return bean -> false;
        }
    }
}
