package kit.notes;

import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.Caching;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Cached pages that the journey doesn't visit. */
@RestController
@EnableCaching
public class Prices {

    @GetMapping("/price")
    @Cacheable(sync = true, key = "'tea'", value = "prices")
    public double price() {
        return 2.5;
    }

    @GetMapping("/rate")
    @Caching(cacheable = @Cacheable(cacheNames = {"rates", "taxes"}))
    public long rate() {
        return 19L;
    }
}
