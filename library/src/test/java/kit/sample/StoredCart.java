package kit.sample;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;

/** The attribute in the samples of saved sessions (tests/samples/README.md). Its fields must not change. */
public final class StoredCart implements Serializable {

    /** A singleton bean. */
    public static final class Catalog implements Serializable {
        private static final long serialVersionUID = 1;
    }

    private static final long serialVersionUID = 1;

    public final ArrayList<String> items = new ArrayList<>(List.of("tea", "café"));
    public final String sessionId;
    public final Catalog catalog;

    public StoredCart(String sessionId, Catalog catalog) {
        this.sessionId = sessionId;
        this.catalog = catalog;
    }
}
