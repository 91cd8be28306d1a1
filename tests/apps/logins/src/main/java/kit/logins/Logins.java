package kit.logins;

import org.apache.shiro.SecurityUtils;
import org.apache.shiro.authc.UsernamePasswordToken;
import org.apache.shiro.realm.Realm;
import org.apache.shiro.realm.SimpleAccountRealm;
import org.apache.shiro.spring.web.config.DefaultShiroFilterChainDefinition;
import org.apache.shiro.spring.web.config.ShiroFilterChainDefinition;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Logs a visitor in. With shiro.userNativeSessionManager=true, Shiro keeps the session itself. */
@SpringBootApplication
@RestController
public class Logins {

    public static void main(String[] arguments) {
        SpringApplication.run(Logins.class, arguments);
    }

    @Bean
    static Realm realm() {
        var accounts = new SimpleAccountRealm();
        accounts.addAccount("ada", "password");
        return accounts;
    }

    @Bean
    static ShiroFilterChainDefinition openToAll() {
        var paths = new DefaultShiroFilterChainDefinition();
        paths.addPathDefinition("/**", "anon");
        return paths;
    }

    @GetMapping("/")
    String page() {
        return "User: " + SecurityUtils.getSubject().getPrincipal();
    }

    @PostMapping("/")
    void logIn() {
        SecurityUtils.getSubject().login(new UsernamePasswordToken("ada", "password"));
    }
}
