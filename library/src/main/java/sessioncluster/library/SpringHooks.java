package sessioncluster.library;

import static sessioncluster.library.Types.isA;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.util.ClassUtils;

/** Looks at an app's beans, to find its web server and the libraries that keep sessions or logins elsewhere. */
final class SpringHooks implements BeanPostProcessor, ApplicationListener<ApplicationEvent> {

    private static final String SHIRO = "org.apache.shiro.web.mgt.WebSecurityManager";
    private static final String SECURITY = "org.springframework.security.";

    private final Predicate<Object> isWebServer = isA("org.springframework.boot.web.server.WebServerFactory");
    private final Predicate<Object> isTomcat =
            isA("org.springframework.boot.web.embedded.tomcat.TomcatServletWebServerFactory")
                    .or(isA("org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory"));
    private final Predicate<Object> isSpringSession = isA("org.springframework.session.web.http.SessionRepositoryFilter");
    private final Predicate<Object> isWebFluxSessions = isA("org.springframework.web.server.session.DefaultWebSessionManager");
    private final Predicate<Object> isReadiness = isA("org.springframework.boot.availability.ReadinessState");
    private final Predicate<Object> isShiro = isA(SHIRO);
    private final Predicate<Object> isRegistry = isA(SECURITY + "core.session.SessionRegistryImpl");
    private final Predicate<Object> limitsSessions = isA(SECURITY + "web.session.ConcurrentSessionFilter");
    private final Predicate<Object> hasClientsInMemory = isA(SECURITY + "oauth2.client.InMemoryOAuth2AuthorizedClientService");
    private final Predicate<Object> hasClientsInSession =
            isA(SECURITY + "oauth2.client.web.HttpSessionOAuth2AuthorizedClientRepository");

    private final Slot slot;
    private final ConfigurableApplicationContext context;
    private final Parts parts;
    private volatile boolean hasWebServer;
    private volatile boolean areClientsInSession;
    private volatile Runnable atShutdown = () -> { };

    SpringHooks(Slot slot, ConfigurableApplicationContext context) {
        this.slot = slot;
        this.context = context;
        parts = new Parts(slot.description, context.getEnvironment());
    }

    /** Only now have the app's customizers run, which could replace the factory's listeners. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (isWebServer.test(bean)) {
            meetWebServer(bean);
        } else if (isSpringSession.test(bean)) {
            slot.report.hide("Spring Session keeps the sessions");
            slot.testOrders.springSessionFilter = bean;
            // Before the receiver wraps the filter's resolver of session IDs.
            describeLibraryCookie(() -> SessionCookies.ofSpringSession(bean));
            // An app that has Spring Session in `sticky` too has a slot's ID.
            if (slot.moveOrderFile().isPresent() && slot.id().isEmpty()) {
                Tasks.attempt("watch this version of Spring Session", () -> slot.receiver = MoveReceiver.behind(bean, slot));
            }
            // After the receiver has taken the filter's own repository.
            Tasks.attempt("wrap the repository of Spring Session", () -> RepositoryProxy.addTo(bean, new AppProperties(context.getEnvironment()), slot.prefixes));
        } else if (isWebFluxSessions.test(bean)) {
            describeLibraryCookie(() -> SessionCookies.ofWebFlux(bean));
        } else if (isShiro.test(bean)) {
            slot.attempt("ask Shiro where its sessions are", () -> meetShiro(bean));
        } else {
            Tasks.attempt("watch this version of Spring Security", () -> meetSecurity(bean));
        }
        Tasks.attempt(Description.TASK, () -> parts.meet(bean));
        return bean;
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        if (event instanceof ContextClosedEvent && event.getSource() == context) {
            atShutdown.run();
        } else if (event instanceof ApplicationReadyEvent && hasWebServer) {
            slot.examination.isReady = true;
            Tasks.attempt(Description.TASK, () -> slot.description.setContainerCookie(SessionCookies.ofServletContainer(context)));
        } else if (event instanceof PayloadApplicationEvent && hasWebServer) {
            meetPayload(((PayloadApplicationEvent<?>) event).getPayload());
        } else if (!hasWebServer && isOwnWebServerStart(event)) {
            meetWebServer(event.getSource());
        }
    }

    /** The same state that Actuator reports. The app may change it at any time. */
    private void meetPayload(Object payload) {
        if (isReadiness.test(payload)) {
            slot.description.setReady(payload.toString().equals("ACCEPTING_TRAFFIC"));
        }
    }

    /** For a factory that Spring hasn't made. The class of this event has moved in Boot 4. */
    private boolean isOwnWebServerStart(ApplicationEvent event) {
        return event.getClass().getName().endsWith("WebServerInitializedEvent")
                && ClassUtils.hasMethod(context.getClass(), "getWebServer");
    }

    private void meetWebServer(Object server) {
        hasWebServer = true;
        parts.meetServer(server);
        if (!slot.claimWebServer()) {
            slot.report.hide("the app has several web servers");
        } else if (!isTomcat.test(server)) {
            slot.report.hide("the app uses " + ClassUtils.getShortName(server.getClass()));
            slot.requireLoaded(0);
        } else if (!slot.attempt("watch this version of Tomcat", () -> hookInto(server))) {
            slot.requireLoaded(0);
        }
    }

    private void hookInto(Object tomcatFactory) throws ReflectiveOperationException {
        TomcatHooks hooks = new TomcatHooks(slot, new AppProperties(context.getEnvironment()));
        hooks.addTo(tomcatFactory);
        atShutdown = hooks::beginShutdown;
    }

    private void meetShiro(Object securityManager) throws ReflectiveOperationException {
        Method usesTomcat = Class.forName(SHIRO).getMethod("isHttpSessionMode");
        if (!(Boolean) usesTomcat.invoke(securityManager)) {
            slot.report.hide("Shiro keeps the sessions");
            slot.description.setStore("Shiro");
            describeLibraryCookie(() -> SessionCookies.ofShiro(securityManager));
        }
    }

    /** The servlet container's cookie is not in use, also if the library's name can't be found. */
    private void describeLibraryCookie(Supplier<String> name) {
        slot.description.setLibraryCookie("");
        Tasks.attempt(Description.TASK, () -> slot.description.setLibraryCookie(name.get()));
    }

    private void meetSecurity(Object bean) {
        if (isRegistry.test(bean)) {
            slot.logins.addRegistry(bean);
        } else if (limitsSessions.test(bean)) {
            // The default registry is no bean.
            meetSecurity(new DirectFieldAccessor(bean).getPropertyValue("sessionRegistry"));
        } else if (hasClientsInSession.test(bean)) {
            // Spring Boot makes the service in memory even then, but logins don't use it.
            areClientsInSession = true;
            slot.reasonToStay = Optional.empty();
        } else if (hasClientsInMemory.test(bean) && !areClientsInSession) {
            slot.reasonToStay = Optional.of("the app keeps OAuth2 tokens in memory, outside the sessions. "
                    + "Keep them in the session or a database");
        }
    }
}
