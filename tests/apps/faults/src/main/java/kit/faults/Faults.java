package kit.faults;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Starts the app that the Spring profile names. */
@SpringBootApplication
public class Faults {

    public static void main(String[] arguments) {
        SpringApplication.run(Faults.class, arguments);
    }
}
