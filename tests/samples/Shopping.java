package kit.sample;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Makes the sample app answer each request with a session that has a cart, and never expires. */
@Configuration
public class Shopping {

    @Bean
    StoredCart.Catalog catalog() {
        return new StoredCart.Catalog();
    }

    @Bean
    Filter fillCart(StoredCart.Catalog catalog) {
        return (request, response, chain) -> {
            HttpSession session = ((HttpServletRequest) request).getSession();
            session.setMaxInactiveInterval(-1);
            session.setAttribute("user", "ada");
            session.setAttribute("cart", new StoredCart(session.getId(), catalog));
        };
    }
}
