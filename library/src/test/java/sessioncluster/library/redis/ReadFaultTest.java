package sessioncluster.library.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InvalidClassException;
import org.junit.jupiter.api.Test;

class ReadFaultTest {
    private static String faultOf(Exception cause) {
        return ReadFault.of(new IllegalStateException("Cannot deserialize", cause));
    }

    @Test
    void eachChangeOfAClassHasItsOwnName() {
        String versions = "local class incompatible: stream classdesc serialVersionUID = -42, local class serialVersionUID = 7";
        assertEquals("shop.Cart$Item:-42", faultOf(new InvalidClassException("shop.Cart$Item", versions)));
        assertEquals("shop.Cart", faultOf(new ClassNotFoundException("shop.Cart")));
        assertEquals("shop.Cart:total", faultOf(new IOException("Unrecognized field \"total\" (class shop.Cart), not marked as ignorable")));
    }

    @Test
    void unknownMessageIsNeverQuoted() {
        assertEquals("java.io.IOException", faultOf(new IOException("Unexpected token alice.smith")));
    }
}
