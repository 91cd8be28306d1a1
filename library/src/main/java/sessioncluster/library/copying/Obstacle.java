package sessioncluster.library.copying;

import java.io.IOException;
import java.io.Serializable;
import java.lang.reflect.Field;

/**
 * A reason why a session would not work as before in another JVM. The message has the form "reason. Remedy". The reason
 * starts in lower case, because it is printed after the word "because". The message names classes and fields, but never
 * contains a visitor's data.
 */
public final class Obstacle extends IOException {

    public enum Kind {
        // An attribute can't be copied, or its copy would lose data.
        INCOMPLETE,
        // The session can be copied in full, but depends on state outside the session. For example, several sessions
        // share one object. In another JVM, each session would have a separate copy of that object.
        DETACHED,
        NO_ROOM,
    }

    /** What the user can do about an obstacle. `changesClass` tells whether that is a change of a class in the sessions. */
    static final class Remedy {
        final String text;
        final boolean changesClass;

        Remedy(String text, boolean changesClass) {
            this.text = text;
            this.changesClass = changesClass;
        }
    }

    static final Remedy FOR_JAVA = new Remedy("Make it Serializable, or keep it out of the session", true);
    // For a value that is already serializable, but changes when it is written and read back.
    static final Remedy FOR_JAVA_IF_CHANGED = new Remedy("Save it in writeObject and restore it in readObject, or keep it out of the session", true);
    private static final String PROXY_REMEDY = "Move the methods with @Transactional, @Cacheable or a similar annotation to a singleton bean";
    private static final String SINGLETON_REMEDY =
            "Keep that object out of the session: remove the field, and pass the object to the methods that need it";
    // Redis stores a copy of a singleton bean, so that remedy doesn't work in `clustered`.
    private static final String SHARED_REMEDY = "Keep its ID in the session instead. In `sticky`, you can also make it a singleton bean";
    private static final long serialVersionUID = 1;

    public final Kind kind;
    public final String reason;
    public final String remedy;
    private final boolean isAboutClass;
    // Whether the app may work despite the obstacle. For example, a lost value may be a cache that the app refills.
    public final boolean mayBeHarmless;

    private Obstacle(Kind kind, String reason, String remedy) {
        this(kind, reason, remedy, false);
    }

    private Obstacle(Kind kind, String reason, String remedy, boolean mayBeHarmless) {
        this(kind, reason, new Remedy(remedy, false), mayBeHarmless);
    }

    private Obstacle(Kind kind, String reason, Remedy remedy, boolean mayBeHarmless) {
        super(reason + ". " + remedy.text);
        this.kind = kind;
        this.reason = reason;
        this.remedy = remedy.text;
        this.mayBeHarmless = mayBeHarmless;
        isAboutClass = remedy.changesClass;
    }

    /** Returns whether the remedy is to change a class of the release that has created the session. */
    public boolean isAboutClass() {
        return isAboutClass;
    }

    static String nameOf(Field field) {
        return field.getDeclaringClass().getName() + "." + field.getName();
    }

    static Obstacle unserializable(String type, String place) {
        return new Obstacle(Kind.INCOMPLETE, "the class " + type + " in " + place + " cannot be serialized", FOR_JAVA, false);
    }

    static Obstacle notForRedis(String type, String place, Remedy remedy) {
        return new Obstacle(Kind.INCOMPLETE, "the class " + type + " in " + place + " cannot be stored in Redis and read again", remedy, false);
    }

    static Obstacle changedByRedis(String type, String place, Remedy remedy) {
        return new Obstacle(Kind.INCOMPLETE, "the " + type + " in " + place + " would be altered by storing it in Redis", remedy, true);
    }

    static Obstacle unstorableSingleton(String name, String type, String place) {
        return new Obstacle(Kind.INCOMPLETE, place + " holds " + name + " (" + type + "), which cannot be stored in Redis", SINGLETON_REMEDY);
    }

    static Obstacle lostSingleton(String name, String type, Field field) {
        // The app may look the singleton up again, but only if the app itself sets the field.
        return new Obstacle(Kind.INCOMPLETE, "the field " + nameOf(field) + " holds " + name + " (" + type
                + "), and would be null after it is read from Redis", SINGLETON_REMEDY, !SessionInput.isFinalOrInjected(field));
    }

    static Obstacle proxyWithoutAdvice(String type, String place) {
        return new Obstacle(Kind.INCOMPLETE, "Spring's proxy for " + type + " in " + place + " would not work after it is read from Redis",
                new Remedy(PROXY_REMEDY, true), false);
    }

    static Obstacle transientValue(Field field) {
        Class<?> type = field.getType();
        boolean mayBeSerializable = type.isPrimitive() || type.isInterface() || Serializable.class.isAssignableFrom(type);
        return new Obstacle(Kind.INCOMPLETE, "the transient field " + nameOf(field) + " would lose its value",
                new Remedy(mayBeSerializable ? "Remove `transient`, or restore the value in readObject" : "Restore the value in readObject", true), true);
    }

    static Obstacle inheritedValue(Field field) {
        return new Obstacle(Kind.INCOMPLETE, "the field " + nameOf(field) + " would lose its value",
                new Remedy("Let " + field.getDeclaringClass().getSimpleName() + " implement Serializable", true), true);
    }

    static Obstacle shared(String type, String place) {
        return new Obstacle(Kind.DETACHED, "several sessions share one " + type + " in " + place + ", and would get copies", SHARED_REMEDY);
    }

    static Obstacle heldByApp(String type, String place, String holder) {
        return new Obstacle(Kind.DETACHED, "the " + type + " in " + place + " is also in " + holder + ", and would become a copy",
                SHARED_REMEDY);
    }

    static Obstacle unloadedEntity(String place) {
        return new Obstacle(Kind.INCOMPLETE, "Hibernate has not loaded all of " + place + ", and only this JVM still can",
                "Load it before it goes into the session, or keep the entity's ID instead", true);
    }

    static Obstacle wicket(String type) {
        return new Obstacle(Kind.DETACHED, "Wicket keeps the pages of " + type + " outside the session",
                "Such sessions can only drain");
    }

    static Obstacle containerLogin() {
        return new Obstacle(Kind.DETACHED, "Tomcat itself keeps the logins, outside the sessions' attributes",
                "Log visitors in with Spring Security instead");
    }

    public static Obstacle unreadable(String type) {
        return new Obstacle(Kind.INCOMPLETE, "the release cannot load the class " + type,
                type.contains("CGLIB$$") ? "Spring has generated it as a proxy. " + PROXY_REMEDY
                        : "Don't rename a class that is stored in sessions, or change the types of its fields");
    }

    static Obstacle otherVersion(String type, long stored) {
        return new Obstacle(Kind.INCOMPLETE, "the release has another version of the class " + type,
                "If it can work with the old objects, give it `static final long serialVersionUID = " + stored + "L`");
    }

    static Obstacle newField(Field field) {
        return new Obstacle(Kind.INCOMPLETE, "the release's new field " + nameOf(field) + " would stay empty",
                "Set it in readObject");
    }

    static Obstacle missingSingleton(String name) {
        return new Obstacle(Kind.INCOMPLETE, "the release lacks " + name + ", which sessions refer to",
                "Keep it for one more release");
    }

    public static Obstacle fullHeap() {
        return new Obstacle(Kind.NO_ROOM, "the heap has too little room for a copy of the sessions",
                "Raise app_heap_percent, or -Xmx if that is set; a running JVM keeps its limit");
    }

    public static Obstacle fullDisk() {
        return new Obstacle(Kind.NO_ROOM, "the disk has too little room for a copy of the sessions", "Free some space");
    }
}
