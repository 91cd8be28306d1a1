package sessioncluster.library.copying;

import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import javax.servlet.http.HttpSessionActivationListener;
import javax.servlet.http.HttpSessionEvent;

/** What apps put into sessions that are never serialized. */
@SuppressWarnings("serial")
public final class Habits {

    public static class Prices {
    }

    public static final class Orders implements Serializable {
        public final List<String> open = new ArrayList<>();
    }

    public static class Priced implements Serializable {
        public transient Prices prices;
    }

    public static final class Basket extends Priced {
        final Prices plainPrices;
        final Orders orders;
        public final List<String> queue;

        public Basket(Prices prices, Orders orders) {
            this.prices = prices;
            plainPrices = prices;
            this.orders = orders;
            queue = orders.open;
        }
    }

    public static final class Note implements Serializable {
        transient String text = "dear";
    }

    static final class Cache implements Serializable {
        transient List<String> found = new ArrayList<>();

        private void readObject(ObjectInputStream stream) throws IOException, ClassNotFoundException {
            stream.defaultReadObject();
            found = new ArrayList<>();
        }
    }

    static final class Job implements Serializable {
        final Thread worker = new Thread();
    }

    static class Entity {
        long id = System.nanoTime();
    }

    static final class User extends Entity implements Serializable {
    }

    static final class Product implements Serializable {
        int stock;
    }

    static final class Catalogue {
        Map<String, List<Product>> shelves = Map.of("tea", List.of(new Product()));
    }

    static final class Level implements Serializable {
        static final Level GOLD = new Level();
    }

    public static class Draft implements Serializable, HttpSessionActivationListener {
        public transient StringJoiner text = new StringJoiner(" ").add("dear");
        String packed;
        public String events = "";

        @Override
        public void sessionWillPassivate(HttpSessionEvent event) {
            events += "P";
            packed = text.toString();
        }

        @Override
        public void sessionDidActivate(HttpSessionEvent event) {
            events += "A";
            text = new StringJoiner(" ").add(packed);
        }
    }

    public static final class ForgetfulDraft extends Draft {
        transient String subject = "hello";
    }

    private Habits() {
    }
}
