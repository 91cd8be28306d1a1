package sessioncluster.library.copying;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One release writes an object, and the next one has changed its class. */
class ChangedClassTest {

    private static final String VERSION = "static final long serialVersionUID = 1; ";

    @TempDir
    Path folder;

    @Test
    void classWithoutAVersionMovesWithTheOneThatTheRemedyNames() throws Exception {
        String remedy = assertThrows(Obstacle.class, () -> move("", "int added;")).getMessage();
        assertTrue(remedy.startsWith("the release has another version of the class shop.Cart. "), remedy);
        assertEquals("tea", move("", remedy.split("`")[1] + "; int added;").toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"final StringBuilder added = new StringBuilder();", "@interface Autowired { } @Autowired transient Object added;"})
    void newFieldThatAConstructorOrSpringWouldSetIsNamed(String field) throws Exception {
        String members = VERSION + field.replace("@interface", "@java.lang.annotation.Retention(java.lang.annotation.RetentionPolicy.RUNTIME) @interface");
        String reason = assertThrows(Obstacle.class, () -> move(VERSION, members)).getMessage();
        assertTrue(reason.startsWith("the release's new field shop.Cart.added would stay empty"), reason);
        assertTrue(reason.endsWith("Set it in readObject"), reason);
        // Only a constructor can assign a final field.
        String remedied = members.replace("final StringBuilder", "StringBuilder")
                + " private void readObject(java.io.ObjectInputStream in) throws Exception { in.defaultReadObject(); added = new StringBuilder(); }";
        assertEquals("tea", move(VERSION, remedied).toString());
    }

    @Test
    void classMovesIfItKeepsItsNameAndItsFieldsTypes() throws Exception {
        String before = VERSION + "int count; enum Size { LARGE } Object size = Size.LARGE;";
        for (String after : List.of(before.replace("Size", "Format"), before.replace("int count", "long count"))) {
            String reason = assertThrows(Obstacle.class, () -> move(before, after)).getMessage();
            assertTrue(reason.contains("Don't rename a class"), reason);
        }
        assertEquals("tea", move(before, before + " long total; enum Format { LARGE }").toString());
    }

    private Object move(String before, String after) throws Exception {
        Class<?> old = compile(before);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        SessionOutput stream = new SessionOutput(bytes, contextOf(old));
        stream.writeObject(old.getConstructor().newInstance());
        stream.writeSkipped();
        Class<?> next = compile(after);
        Map<String, Object> values = new HashMap<>();
        new PackedAttributes(List.of("cart"), bytes.toByteArray(), 0).unpack(contextOf(next), next.getClassLoader(), values);
        return values.get("cart");
    }

    private static CopyContext contextOf(Class<?> main) {
        CopyContext copying = new CopyContext(new Heap(Heap::free));
        copying.code.add(main);
        return copying;
    }

    private Class<?> compile(String members) throws IOException, ClassNotFoundException {
        Path release = Files.createTempDirectory(folder, "release");
        Path source = Files.writeString(release.resolve("Cart.java"), "package shop; public class Cart implements java.io.Serializable {"
                + " String item = \"tea\"; public String toString() { return item; } " + members + " }");
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, "-d", release.toString(), source.toString()));
        return new URLClassLoader(new URL[] {release.toUri().toURL()}).loadClass("shop.Cart");
    }
}
