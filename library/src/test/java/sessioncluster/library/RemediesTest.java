package sessioncluster.library;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A session that must stay in its JVM can move once the app follows the obstacle's remedy. */
@SuppressWarnings("serial")
class RemediesTest {

    @TempDir
    Path folder;

    static Stream<Arguments> remedies() {
        return Stream.of(
                Arguments.of(new Object(), "Make it Serializable", new Text()),
                Arguments.of(new Habits.Note(), "Remove `transient`", new Text()),
                Arguments.of(new Habits.Note(), "restore the value in readObject", new RestoredText()),
                Arguments.of(new Habits.User(), "Let Entity implement Serializable", new InheritedText()));
    }

    @ParameterizedTest
    @MethodSource("remedies")
    void correctedClassMovesWithItsValue(Object refused, String remedy, Object corrected) throws Exception {
        assertAdvises(remedy, slots -> slots.old.sessionWith(refused));
        inNewSlots(slots -> {
            String id = slots.old.sessionWith(corrected).getId();
            assertEquals("", slots.share());
            assertEquals("tea", slots.next.session(id).getAttribute("value").toString());
        });
    }

    @Test
    void sharedObjectMovesAsASingletonBean() throws Exception {
        Habits.Catalogue catalogue = new Habits.Catalogue();
        Habits.Product product = catalogue.shelves.get("tea").get(0);
        Scenario inTwoSessions = slots -> Stream.of(product, product).forEach(slots.old::sessionWith);
        Scenario inTheAppToo = slots -> {
            slots.old.bean("catalogue", catalogue);
            slots.old.sessionWith(product);
        };
        for (Scenario sharing : new Scenario[] {inTwoSessions, inTheAppToo}) {
            assertAdvises("make it a singleton bean", sharing);
            inNewSlots(slots -> {
                sharing.run(slots);
                slots.old.bean("product", product);
                slots.next.bean("product", new Habits.Product());
                assertEquals("", slots.share());
            });
        }
    }

    private void assertAdvises(String remedy, Scenario scenario) throws Exception {
        inNewSlots(slots -> {
            scenario.run(slots);
            String answer = slots.share();
            assertTrue(answer.contains(remedy), answer);
        });
    }

    private void inNewSlots(Scenario scenario) throws Exception {
        TwoSlots slots = new TwoSlots(Files.createTempDirectory(folder, "slots"), (request, response) -> { });
        try {
            scenario.run(slots);
        } finally {
            slots.close();
        }
    }

    private interface Scenario {
        void run(TwoSlots slots) throws Exception;
    }

    static class Text implements Serializable {
        String text = "tea";

        @Override
        public String toString() {
            return text;
        }
    }

    static class InheritedText extends Text { }

    static class RestoredText implements Serializable {
        transient String text = "tea";

        private void readObject(ObjectInputStream stream) throws IOException, ClassNotFoundException {
            stream.defaultReadObject();
            text = "tea";
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
