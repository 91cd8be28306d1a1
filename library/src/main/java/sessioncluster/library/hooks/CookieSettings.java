package sessioncluster.library.hooks;

import static sessioncluster.library.support.Types.call;
import static sessioncluster.library.support.Types.field;
import static sessioncluster.library.support.Types.isA;

import java.util.Objects;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Finds the name of the session cookie, which nginx needs to route visitors. Reading the properties isn't enough,
 * because the app's code may set the name. A name that can't be found is "".
 */
final class CookieSettings {

    private static final String SERVLET_DEFAULT = "JSESSIONID";
    private static final String SPRING_SESSION = "org.springframework.session.web.http.";

    private CookieSettings() {
    }

    static String ofServletContainer(Object applicationContext) {
        if (!ClassUtils.hasMethod(applicationContext.getClass(), "getServletContext")) {
            return "";
        }
        Object configuration = call(call(applicationContext, "getServletContext"), "getSessionCookieConfig");
        return Objects.toString(call(configuration, "getName"), SERVLET_DEFAULT);
    }

    static String ofSpringSession(Object filter) {
        Object serializer = standardSerializerOf(filter);
        return serializer == null ? "" : (String) field(serializer, "cookieName");
    }

    /** Returns the attributes that a Set-Cookie header needs in order to delete Spring Session's cookie, or "unknown". */
    static String scopeOfSpringSession(Object filter, ApplicationContext context) {
        Object serializer = standardSerializerOf(filter);
        if (serializer == null || field(serializer, "domainNamePattern") != null) {
            return "unknown";
        }
        String contextPath = context.getEnvironment().getProperty("server.servlet.context-path", "").replaceAll("/$", "");
        String path = Objects.toString(field(serializer, "cookiePath"), contextPath.isEmpty() ? "/" : contextPath);
        Object domain = field(serializer, "domainName");
        return "Path=" + path + (domain == null ? "" : "; Domain=" + domain);
    }

    /** Returns null if the app reads and writes session IDs with a class of its own. */
    private static Object standardSerializerOf(Object filter) {
        Object resolver = field(filter, "httpSessionIdResolver");
        if (!isA(SPRING_SESSION + "CookieHttpSessionIdResolver").test(resolver)) {
            return null;
        }
        Object serializer = field(resolver, "cookieSerializer");
        return isA(SPRING_SESSION + "DefaultCookieSerializer").test(serializer) ? serializer : null;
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
}
