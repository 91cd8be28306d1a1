package sessioncluster.library.copying;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.springframework.context.support.GenericApplicationContext;

/** Released JVMs load the sessions of this version after a rollback, and this version loads theirs after an upgrade. */
class ReleasedFormatTest {

    // What a released SessionOutput has written for the singleton bean "Prices".
    private static final byte[] RELEASED = Base64.getDecoder().decode(
            "rO0ABXNyACZzZXNzaW9uY2x1c3Rlci5saWJyYXJ5LlNpbmdsZXRvbnMkTmFtZQAAAAAAAAABAgADTAAEYmVhbnQAEkxqYXZhL2xhbmcvU3RyaW"
            + "5nO0wABHRleHRxAH4AAUwABHR5cGVxAH4AAXhwdAAGUHJpY2VzdAAPdGhlIGJlYW4gUHJpY2VzcA==");

    @Test
    void singletonIsWrittenAndReadAsInReleasedVersions() throws Exception {
        Habits.Prices prices = new Habits.Prices();
        GenericApplicationContext beans = new GenericApplicationContext();
        beans.getBeanFactory().registerSingleton("Prices", prices);
        beans.refresh();
        CopyContext copying = new CopyContext(new Heap(Heap::free));
        copying.singletons.add(beans);
        copying.singletons.update();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        new SessionOutput(bytes, copying).writeObject(prices);
        assertArrayEquals(RELEASED, bytes.toByteArray());
        assertSame(prices, new SessionInput(new ByteArrayInputStream(RELEASED), copying, getClass().getClassLoader()).readObject());
    }
}
