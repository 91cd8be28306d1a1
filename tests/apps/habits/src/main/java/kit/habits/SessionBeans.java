package kit.habits;

import jakarta.annotation.PreDestroy;
import java.io.Serializable;
import java.security.Principal;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.annotation.SessionScope;

/** Session-scoped beans that refer to singletons. These sessions can move. */
@RestController
class SessionBeans {
    @Autowired Basket basket;
    @Autowired Till till;
    @Autowired Orders orders;
    @Autowired Seat seat;

    @GetMapping("/basket")
    String basket() {
        return basket.addOne();
    }

    @PostMapping("/order")
    String order(Principal user) {
        till.order(user.getName());
        for (String buyer; (buyer = orders.open.poll()) != null; ) {
            Habits.effect(buyer, "gets a parcel");
        }
        return "thanks";
    }

    @PostMapping("/seat")
    int seat(Principal user) {
        return seat.next(user.getName());
    }
}

abstract class Priced implements Serializable {
    @Autowired private transient Prices prices;

    int priceOf(int items) {
        return prices.of(items);
    }
}

@Component
@SessionScope
class Basket extends Priced {
    @Autowired private transient Ledger ledger;
    @Autowired private transient Tax tax;
    @Autowired private transient Customers customers;
    private int items;

    public String addOne() {
        int total = tax.addTo(priceOf(++items));
        return total + " " + ledger.book() + " for " + customers.count() + " customer";
    }
}

@Component
class Prices {
    int of(int items) {
        return 5 * items;
    }
}

/** An AOP proxy. Its target alone would book without a transaction. */
@Component
class Ledger {
    @Transactional
    public String book() {
        return TransactionSynchronizationManager.isActualTransactionActive() ? "booked" : "not booked";
    }
}

class Tax {
    int addTo(int price) {
        return price + price / 5;
    }
}

@Component
class TaxFactory implements FactoryBean<Tax> {
    @Override public Tax getObject() { return new Tax(); }
    @Override public Class<Tax> getObjectType() { return Tax.class; }
}

@Component
@SessionScope
class Till implements Serializable {
    @Autowired private Orders orders;
    @Autowired private Mailer mailer;

    public void order(String buyer) {
        orders.open.add(buyer);
        mailer.confirm(buyer);
    }
}

/** Serializable, so a copy would take orders that nobody ships. */
@Component
class Orders implements Serializable {
    final Queue<String> open = new ConcurrentLinkedQueue<>();
}

@Component
class Mailer {
    void confirm(String buyer) {
        Habits.effect(buyer, "gets a mail");
    }
}

@Component
@SessionScope
class Seat implements Serializable {
    private String holder;
    private int number;

    public int next(String visitor) {
        holder = visitor;
        return ++number;
    }

    @PreDestroy
    public void free() {
        Habits.effect(holder, "ends: @PreDestroy of seat " + number);
    }
}
