package kit.habits;

import static kit.habits.Habits.kept;

import jakarta.annotation.PostConstruct;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.servlet.http.HttpSession;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.data.repository.CrudRepository;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Each page leaves something in the session that would not work in another JVM. */
@RestController
class Obstacles {
    private final Map<String, Product> catalogue = new ConcurrentHashMap<>();

    @Autowired Customers customers;

    @PostConstruct
    void fillDatabase() {
        customers.save(new Customer());
    }

    @PostMapping("/note")
    String note(HttpSession session) {
        Note note = kept(session, "note", Note::new);
        note.text += "!";
        return note.text;
    }

    @PostMapping("/upload")
    String upload(HttpSession session) {
        return kept(session, "upload", Upload::new).rows.next();
    }

    @PostMapping("/product")
    int product(HttpSession session) {
        return --kept(session, "product", () -> catalogue.computeIfAbsent("tea", name -> new Product())).stock;
    }

    /** Reads the collection that the last request has left unloaded, and leaves another one. */
    @PostMapping("/customer")
    String customer(HttpSession session) {
        Customer last = (Customer) session.getAttribute("customer");
        session.setAttribute("customer", customers.findById(1L).orElseThrow());
        return last == null ? "chosen" : last.addresses.get(0);
    }

    @PostMapping("/coupon")
    int coupon(HttpSession session) {
        return kept(session, "coupon", Coupon::new).raise();
    }
}

class Note implements Serializable {
    transient String text = "Remember";
}

class Upload implements Serializable {
    Scanner rows = new Scanner("a b c d e f g h i j k l m n");
}

class Product implements Serializable {
    int stock = 100;
}

@Entity
class Customer implements Serializable {
    @Id long id = 1;
    @ElementCollection List<String> addresses = new ArrayList<>(List.of("home"));
}

interface Customers extends CrudRepository<Customer, Long> {}

/** Has no serialVersionUID. The test makes a release in which the field has another name. */
class Coupon implements Serializable {
    private int percent;

    int raise() {
        return ++percent;
    }
}
