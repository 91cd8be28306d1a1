package sessioncluster.library;

import static sessioncluster.library.Types.call;
import static sessioncluster.library.Types.isA;

import java.util.Objects;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ClassUtils;

/**
 * Finds the name of the session cookie, which nginx needs to route visitors. Reading the properties isn't enough,
 * because the app's code may set the name. Each method returns "" if it can't find the name.
 */
final class SessionCookies {

    private static final String SERVLET_DEFAULT = "JSESSIONID";
    private static final String SPRING_SESSION = "org.springframework.session.web.http.";

    private SessionCookies() {
    }

    static String ofServletContainer(Object applicationContext) {
        if (!ClassUtils.hasMethod(applicationContext.getClass(), "getServletContext")) {
            return "";
        }
        Object configuration = call(call(applicationContext, "getServletContext"), "getSessionCookieConfig");
        return Objects.toString(call(configuration, "getName"), SERVLET_DEFAULT);
    }

    static String ofSpringSession(Object filter) {
        Object resolver = field(filter, "httpSessionIdResolver");
        if (!isA(SPRING_SESSION + "CookieHttpSessionIdResolver").test(resolver)) {
            return "";
        }
        Object serializer = field(resolver, "cookieSerializer");
        return isA(SPRING_SESSION + "DefaultCookieSerializer").test(serializer) ? (String) field(serializer, "cookieName") : "";
    }

    static String ofWebFlux(Object sessionManager) {
        Object resolver = call(sessionManager, "getSessionIdResolver");
        boolean usesCookie = isA("org.springframework.web.server.session.CookieWebSessionIdResolver").test(resolver);
        return usesCookie ? (String) call(resolver, "getCookieName") : "";
    }

    static String ofShiro(Object securityManager) {
        Object sessionManager = call(securityManager, "getSessionManager");
        boolean usesCookie = isA("org.apache.shiro.web.session.mgt.DefaultWebSessionManager").test(sessionManager);
        return usesCookie ? (String) call(call(sessionManager, "getSessionIdCookie"), "getName") : "";
    }

    private static Object field(Object target, String name) {
        return new DirectFieldAccessor(target).getPropertyValue(name);
    }
}
