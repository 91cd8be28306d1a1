package sessioncluster.library.copying;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.interceptor.DebugInterceptor;
import org.springframework.aop.support.DefaultBeanFactoryPointcutAdvisor;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.util.SerializationUtils;
import sessioncluster.library.handover.TwoSlots;
import sessioncluster.library.hooks.App;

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
    void beanFitsRedisOnlyWithoutTheProxyOfAnAnnotation() throws Exception {
        DefaultBeanFactoryPointcutAdvisor advisor = new DefaultBeanFactoryPointcutAdvisor();
        advisor.setAdvice(new DebugInterceptor());
        ProxyFactory proxies = new ProxyFactory(new StringBuilder("cart"));
        proxies.addAdvisor(advisor);
        RoundTrip redis = RoundTrip.byJava(contextWith(), getClass().getClassLoader());
        String reason = assertThrows(Obstacle.class, () -> redis.require(Map.of("cart", proxies.getProxy()))).getMessage();
        assertTrue(reason.contains("proxy for java.lang.StringBuilder in the attribute cart") && reason.contains("@Transactional"), reason);
        redis.require(Map.of("cart", new StringBuilder("cart")));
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

    @Test
    void sessionMovesIfTheReleaseKeepsItsBean() throws Exception {
        Scenario withBean = slots -> slots.old.sessionWith(slots.old.bean("prices", new Habits.Prices()));
        assertAdvises("Keep it for one more release", withBean);
        inNewSlots(slots -> {
            withBean.run(slots);
            slots.next.bean("prices", new Habits.Prices());
            assertEquals("", slots.share());
        });
    }

    /** tests/apps/test_move_into_redis.py moves a login of the real Spring Security. */
    @Test
    void loginMovesInSpringSecuritysAttribute() throws Exception {
        assertAdvises("with Spring Security instead", slots -> slots.old.context.getManager().createSession(null).setPrincipal(() -> "ada"));
        inNewSlots(slots -> {
            String id = slots.old.sessionWith("tea").getId();
            slots.old.session(id).setAttribute(Packing.SECURITY_CONTEXT, "ada");
            assertEquals("", slots.share());
            assertEquals("ada", slots.next.session(id).getAttribute(Packing.SECURITY_CONTEXT));
        });
    }

    @Test
    void refusedSessionMovesToANewJvmWithMoreHeap() throws Exception {
        inNewSlots(slots -> {
            String id = slots.old.sessionWith("tea").getId();
            slots.next.freeHeap = 1000;
            assertTrue(slots.share().contains("Raise app_heap_percent"));
            assertMovesInTheNextRun(slots, id);
        });
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void refusedSessionMovesOnceTheDiskHasSpace() throws Exception {
        try (TwoSlots slots = new TwoSlots(folder, (request, response) -> { })) {
            String id = slots.old.sessionWith("tea").getId();
            String name = Base64.getUrlEncoder().withoutPadding().encodeToString(id.getBytes(StandardCharsets.UTF_8));
            Path file = Files.createDirectory(folder.resolve("shared")).resolve(name + ".old");
            Files.createSymbolicLink(file, Path.of("/dev/full"));
            assertTrue(slots.share().contains("Free some space"));
            Files.delete(file);
            assertMovesInTheNextRun(slots, id);
        }
    }

    static Stream<Arguments> remediesForRedis() {
        return Stream.of(
                Arguments.of(new Habits.Prices(), "Make it Serializable", new Text()),
                Arguments.of(Set.of(new Habits.Note()), "Remove `transient`", Set.of(new Text())),
                Arguments.of(new Habits.Note(), "restore the value in readObject", new RestoredText()),
                Arguments.of(new Habits.User(), "Let Entity implement Serializable", new InheritedText()),
                Arguments.of(new UnsavedText(), "Save it in writeObject and restore it in readObject", new SavedUser()));
    }

    @ParameterizedTest
    @MethodSource("remediesForRedis")
    void correctedClassComesBackFromRedis(Object refused, String remedy, Object corrected) throws Exception {
        RoundTrip roundTrip = RoundTrip.byJava(contextWith(), App.class.getClassLoader());
        String reason = assertThrows(Obstacle.class, () -> roundTrip.require(Map.of("value", refused))).getMessage();
        assertTrue(reason.contains(remedy), reason);
        roundTrip.require(Map.of("value", corrected));
    }

    @Test
    void beanGetsOneRemedyWhetherOrNotItsFieldIsTransient() throws Exception {
        Habits.Prices prices = new Habits.Prices();
        RoundTrip roundTrip = RoundTrip.byJava(contextWith(prices), App.class.getClassLoader());
        Habits.Priced withTransientField = new Habits.Priced();
        withTransientField.prices = prices;
        Map<String, Object> holders = Map.of("Basket.plainPrices", new Habits.Basket(prices, new Habits.Orders()),
                "Priced.prices", Set.of(withTransientField));
        holders.forEach((field, value) -> {
            Obstacle fault = assertThrows(Obstacle.class, () -> roundTrip.require(Map.of("value", value)));
            assertTrue(fault.reason.contains(field + " holds the bean Prices"), fault.reason);
            assertTrue(fault.remedy.contains("remove the field, and pass the object"), fault.remedy);
        });
        roundTrip.require(Map.of("value", new Habits.Priced()));
    }

    @Test
    void anotherSerializerGetsNoAdviceAboutJavasSerialization() {
        RoundTrip dropsField = new RoundTrip(contextWith(), value -> {
            Habits.Note copy = new Habits.Note();
            copy.text = null;
            return copy;
        }, false, "JsonSerializer");
        Obstacle fault = assertThrows(Obstacle.class, () -> dropsField.require(Map.of("value", new Habits.Note())));
        assertEquals("Configure the app's JsonSerializer for that class", fault.remedy);
        assertTrue(fault.mayBeHarmless);
        RoundTrip readsMaps = new RoundTrip(contextWith(), value -> Map.of(), false, "JsonSerializer");
        assertFalse(assertThrows(Obstacle.class, () -> readsMaps.require(Map.of("value", new Text()))).mayBeHarmless);
    }

    @Test
    void serializerThatWrapsJavasIsRecognized() {
        assertTrue(RoundTrip.usesJava(value -> SerializationUtils.serialize(value)));
        assertFalse(RoundTrip.usesJava(Object::toString));
        assertFalse(RoundTrip.usesJava(value -> value instanceof Serializable ? SerializationUtils.serialize(value) : value.toString()));
    }

    private static CopyContext contextWith(Object... beans) {
        CopyContext copying = new CopyContext(new Heap(Heap::free));
        copying.code.add(App.class);
        GenericApplicationContext context = new GenericApplicationContext();
        context.refresh();
        Stream.of(beans).forEach(bean -> context.getBeanFactory().registerSingleton(bean.getClass().getSimpleName(), bean));
        copying.singletons.add(context);
        return copying;
    }

    private static void assertMovesInTheNextRun(TwoSlots slots, String id) throws Exception {
        slots.stop(slots.next);
        slots.beginAnotherHandover();
        App next = slots.start("next");
        assertEquals("", slots.share());
        assertEquals("tea", next.session(id).getAttribute("value"));
    }

    private void assertAdvises(String remedy, Scenario scenario) throws Exception {
        inNewSlots(slots -> {
            scenario.run(slots);
            String answer = slots.share();
            assertTrue(answer.contains(remedy), answer);
        });
    }

    private void inNewSlots(Scenario scenario) throws Exception {
        try (TwoSlots slots = new TwoSlots(Files.createTempDirectory(folder, "slots"), (request, response) -> { })) {
            scenario.run(slots);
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

    static class UnsavedText implements Serializable {
        String text = "tea";

        private void readObject(ObjectInputStream stream) throws IOException, ClassNotFoundException {
            stream.readFields();
        }
    }

    static class SavedUser extends Habits.Entity implements Serializable {
        private void writeObject(ObjectOutputStream stream) throws IOException {
            stream.writeLong(id);
        }

        private void readObject(ObjectInputStream stream) throws IOException {
            id = stream.readLong();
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
