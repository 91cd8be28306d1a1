package kit.habits;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.util.Collection;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Anybody can log in. Each POST needs the session's CSRF token. */
@RestController
class Logins implements HttpSessionListener {

    @Bean
    static UserDetailsService members() {
        return Member::new;
    }

    @Bean
    static SecurityFilterChain security(HttpSecurity http) throws Exception {
        return http.formLogin(login -> login.defaultSuccessUrl("/", true))
                .logout(logout -> logout.addLogoutHandler((request, response, user) ->
                        Habits.effect(user == null ? "nobody" : user.getName(), "logs out")))
                .build();
    }

    @GetMapping("/")
    String home(@AuthenticationPrincipal Member member) {
        return member == null ? "nobody" : "Hello " + member.getUsername();
    }

    @GetMapping("/token")
    String token(HttpServletRequest request) {
        return ((CsrfToken) request.getAttribute("_csrf")).getToken();
    }

    @GetMapping("/edition")
    String edition() {
        return System.getenv("EDITION");
    }

    @Override
    public void sessionDestroyed(HttpSessionEvent event) {
        SecurityContext login = (SecurityContext) event.getSession().getAttribute("SPRING_SECURITY_CONTEXT");
        if (login != null && login.getAuthentication() != null) {
            Habits.effect(login.getAuthentication().getName(), "ends: sessionDestroyed");
        }
    }
}

class Member implements UserDetails {
    private final String name;
    private final Collection<GrantedAuthority> roles = AuthorityUtils.createAuthorityList("ROLE_MEMBER");

    Member(String name) {
        this.name = name;
    }

    @Override public String getUsername() { return name; }
    @Override public String getPassword() { return "{noop}secret"; }
    @Override public Collection<GrantedAuthority> getAuthorities() { return roles; }
    @Override public boolean isAccountNonExpired() { return true; }
    @Override public boolean isAccountNonLocked() { return true; }
    @Override public boolean isCredentialsNonExpired() { return true; }
    @Override public boolean isEnabled() { return true; }
}
